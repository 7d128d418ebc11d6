# generate.sh puts this in place of controller-gen's schema of a quantity, which refuses an unquoted 0.5.
# A CRD cannot say "number or string", and CEL cannot see a value without a type. So each keyword limits one JSON type.
x-kubernetes-preserve-unknown-fields: true
minimum: 0
# The first group matches nothing: it puts the advice into the refusal. A long exponent takes minutes to parse.
pattern: '^(write a quantity as 500m, 2 or 1Gi){0}\+?([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE]\+?[0-9]{1,2})?$'
# No object, list or boolean passes these.
maxProperties: 0
maxItems: 0
not:
  enum: [true, false, {}, []]
