---
galaxy_info:
  namespace: tocsin
  role_name: tocsin
  author: tocsin developers
  description: Installs and configures the edges and global nodes of a tocsin deployment
  license: Apache-2.0
  min_ansible_version: "2.14"
  platforms:
    - {name: Debian, versions: [all]}
