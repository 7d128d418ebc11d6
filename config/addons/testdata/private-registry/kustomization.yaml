resources: [../../../namespaced]
components: [../../private-registry]
