libjaco_crypto = static_library('jaco-crypto', files('chain.c', 'seal.c', 'ssl.c'), dependencies: [dep_base, dep_openssl])
dep_crypto = declare_dependency(link_with: libjaco_crypto, dependencies: [dep_base, dep_openssl])
