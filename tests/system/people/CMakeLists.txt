# Adding, locking and offboarding people, and their passwords.
tocsin_virtual_pytest(commands files hiring identities locks new_setups passwords)
