"""The OIDs and names from the MIBs that the built-in and example rules use. Debian does not ship these MIBs."""

OID_PATTERN = r"(?:\.[0-9]+)+"

SYSTEM = ".1.3.6.1.2.1.1"
UPTIME = f"{SYSTEM}.3"
TRAP_OID = ".1.3.6.1.6.3.1.1.4.1"
TRAP_ENTERPRISE = ".1.3.6.1.6.3.1.1.4.3"
TRAP_ADDRESS = ".1.3.6.1.6.3.18.1.3"
TRAP_COMMUNITY = ".1.3.6.1.6.3.18.1.4"
GENERIC_TRAPS = ".1.3.6.1.6.3.1.1.5"
HEARTBEAT = ".1.3.6.1.4.1.8072.9999.9999.1"  # in netSnmpPlaypen, which is for local use

LINK_DOWN = f"{GENERIC_TRAPS}.3"
LINK_UP = f"{GENERIC_TRAPS}.4"
IF_ENTRY = ".1.3.6.1.2.1.2.2.1"
IF_INDEX = f"{IF_ENTRY}.1"
IF_DESCR = f"{IF_ENTRY}.2"
IF_X_ENTRY = ".1.3.6.1.2.1.31.1.1.1"
IF_NAME = f"{IF_X_ENTRY}.1"

UPS = ".1.3.6.1.2.1.33"
UPS_TRAPS = f"{UPS}.2"
UPS_ON_BATTERY = f"{UPS_TRAPS}.1"
UPS_TEST_COMPLETED = f"{UPS_TRAPS}.2"
UPS_ALARM_ADDED = f"{UPS_TRAPS}.3"
UPS_ALARM_REMOVED = f"{UPS_TRAPS}.4"
UPS_ALARM_DESCR = f"{UPS}.1.6.2.1.2"
UPS_ALARMS = f"{UPS}.1.6.3"
UPS_ALARM_ON_BATTERY = f"{UPS_ALARMS}.2"
UPS_TEST_ID = f"{UPS}.1.7.1"
UPS_TEST_RESULT = f"{UPS}.1.7.3"

BGP = ".1.3.6.1.2.1.15"
BGP_ESTABLISHED = (f"{BGP}.0.1", f"{BGP}.7.1")  # in RFC 4273 and RFC 1657
BGP_BACKWARD = (f"{BGP}.0.2", f"{BGP}.7.2")
BGP_PEER_STATE = f"{BGP}.3.1.2"
BGP_PEER_ADDRESS = f"{BGP}.3.1.7"

OSPF = ".1.3.6.1.2.1.14"
OSPF_ROUTER_ID = f"{OSPF}.1.1"
OSPF_IF_STATE = f"{OSPF}.7.1.12"
OSPF_VIRT_IF_STATE = f"{OSPF}.9.1.7"
OSPF_NBR_STATE = f"{OSPF}.10.1.6"
OSPF_VIRT_NBR_STATE = f"{OSPF}.11.1.5"
OSPF_TRAPS = f"{OSPF}.16.2"
OSPF_VIRT_IF_CHANGE = f"{OSPF_TRAPS}.1"
OSPF_NBR_CHANGE = f"{OSPF_TRAPS}.2"
OSPF_VIRT_NBR_CHANGE = f"{OSPF_TRAPS}.3"
OSPF_IF_CHANGE = f"{OSPF_TRAPS}.16"

CISCO_ENV_MON = ".1.3.6.1.4.1.9.9.13.1"

BGP_STATES = "idle connect active opensent openconfirm established"
OSPF_NBR_STATES = "down attempt init twoWay exchangeStart exchange loading full"
OSPF_IF_STATES = "down loopback waiting pointToPoint designatedRouter backupDesignatedRouter otherDesignatedRouter"
CISCO_ENV_MON_STATES = "normal warning critical shutdown notPresent notFunctioning"
# The name and values of each variable that holds the state of a peer or component.
STATES = {
    BGP_PEER_STATE: ("bgpPeerState", BGP_STATES),
    OSPF_IF_STATE: ("ospfIfState", OSPF_IF_STATES),
    OSPF_VIRT_IF_STATE: ("ospfVirtIfState", OSPF_IF_STATES),
    OSPF_NBR_STATE: ("ospfNbrState", OSPF_NBR_STATES),
    OSPF_VIRT_NBR_STATE: ("ospfVirtNbrState", OSPF_NBR_STATES),
    f"{CISCO_ENV_MON}.2.1.7": ("ciscoEnvMonVoltageState", CISCO_ENV_MON_STATES),
    f"{CISCO_ENV_MON}.3.1.6": ("ciscoEnvMonTemperatureState", CISCO_ENV_MON_STATES),
    f"{CISCO_ENV_MON}.4.1.3": ("ciscoEnvMonFanState", CISCO_ENV_MON_STATES),
    f"{CISCO_ENV_MON}.5.1.3": ("ciscoEnvMonSupplyState", CISCO_ENV_MON_STATES),
    ".1.3.6.1.4.1.9.9.187.1.2.5.1.3": ("cbgpPeer2State", BGP_STATES),
}


def numbered(root: str, prefix: str, names: str) -> dict[str, str]:
    return {f"{root}.{number}": prefix + name for number, name in enumerate(names.split(), 1)}


NAMES = {
    **numbered(SYSTEM, "sys", "Descr ObjectID UpTime Contact Name Location"),
    **numbered(GENERIC_TRAPS, "", "coldStart warmStart linkDown linkUp authenticationFailure egpNeighborLoss"),
    **numbered(IF_ENTRY, "if", "Index Descr Type Mtu Speed PhysAddress AdminStatus OperStatus"),
    IF_NAME: "ifName",
    f"{IF_X_ENTRY}.18": "ifAlias",
    **numbered(UPS_TRAPS, "upsTrap", "OnBattery TestCompleted AlarmEntryAdded AlarmEntryRemoved"),
    **numbered(f"{UPS}.1.2", "ups", "BatteryStatus SecondsOnBattery EstimatedMinutesRemaining EstimatedChargeRemaining"),
    **numbered(f"{UPS}.1.6.2.1", "upsAlarm", "Id Descr Time"),
    **numbered(UPS_ALARMS, "upsAlarm", """
        BatteryBad OnBattery LowBattery DepletedBattery TempBad InputBad OutputBad OutputOverload OnBypass BypassBad OutputOffAsRequested
        UpsOffAsRequested ChargerFailed UpsOutputOff UpsSystemOff FanFailure FuseFailure GeneralFault DiagnosticTestFailed
        CommunicationsLost AwaitingPower ShutdownPending ShutdownImminent TestInProgress"""),
    **numbered(f"{UPS}.1.7", "upsTest", "Id SpinLock ResultsSummary ResultsDetail StartTime ElapsedTime"),
    f"{UPS}.1.9.7": "upsConfigLowBattTime",
    **dict.fromkeys(BGP_BACKWARD, "bgpBackwardTransition"),
    BGP_PEER_ADDRESS: "bgpPeerRemoteAddr",
    f"{BGP}.3.1.14": "bgpPeerLastError",
    **numbered(OSPF_TRAPS, "ospf", "VirtIfStateChange NbrStateChange VirtNbrStateChange"),
    OSPF_IF_CHANGE: "ospfIfStateChange",
    OSPF_ROUTER_ID: "ospfRouterId",
    **numbered(f"{OSPF}.7.1", "ospf", "IfIpAddress AddressLessIf"),
    **numbered(f"{OSPF}.9.1", "ospfVirtIf", "AreaId Neighbor"),
    **numbered(f"{OSPF}.10.1", "ospfNbr", "IpAddr AddressLessIndex RtrId"),
    **numbered(f"{OSPF}.11.1", "ospfVirtNbr", "Area RtrId"),
    **{oid: name for oid, (name, _) in STATES.items()},
}

# The names of integer values, by the variable's OID followed by the value.
ENUMERATIONS = {
    **numbered(f"{IF_ENTRY}.7", "", "up down testing"),
    **numbered(f"{IF_ENTRY}.8", "", "up down testing unknown dormant notPresent lowerLayerDown"),
    **numbered(UPS_TEST_RESULT, "", "donePass doneWarning doneError aborted inProgress noTestsInitiated"),
    **{value: name for oid, (_, names) in STATES.items() for value, name in numbered(oid, "", names).items()},
}


def parent(oid: str) -> str:
    return oid.rpartition(".")[0]


def values_of(variable: str) -> dict[str, str]:
    """Returns the names of a variable's values by their numbers, or nothing if they are unknown."""
    return {value.removeprefix(f"{variable}."): name for value, name in ENUMERATIONS.items() if parent(value) == variable}


def is_within(oid: str, *subtrees: str) -> bool:
    return any(f"{oid}.".startswith(f"{subtree}.") for subtree in subtrees)
