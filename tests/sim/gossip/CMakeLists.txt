# The gossip simulator links the production gossip and edge code, but not the I/O layer.
file(GLOB gossip_sim_sources CONFIGURE_DEPENDS *.c)
list(FILTER gossip_sim_sources EXCLUDE REGEX "/(main|test_gossip_sim)\\.c$")
add_library(gossip_sim_lib STATIC ${gossip_sim_sources})
target_link_libraries(gossip_sim_lib PUBLIC edge_core m)
add_executable(gossipsim main.c)
target_link_libraries(gossipsim PRIVATE gossip_sim_lib)

add_executable(test_gossip_sim test_gossip_sim.c)
target_link_libraries(test_gossip_sim PRIVATE gossip_sim_lib PkgConfig::CMOCKA)
add_test(NAME sim_gossip COMMAND test_gossip_sim)
set_tests_properties(sim_gossip PROPERTIES LABELS sim TIMEOUT ${TOCSIN_IDLE_TIMEOUT} PROCESSORS 2)
