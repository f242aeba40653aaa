# The types that are meant for users. The first rule that matches decides.
# DocFX itself leaves out what is hidden from completion, which includes the types that src/InternalUse.cs marks.
apiRules:
  # Of the assemblies below the packages that users install, only these types.
  - include:
      type: Type
      uidRegex: ^Barnabas\.(Protocol\.(Apis\.ApiKey|Configuration\.JavaProperties|Errors\.ErrorCode(Extensions)?|Records\.CompressionCodec)|Network\.Serving\.SecurityProtocol)$
  - include:
      type: Type
      uidRegex: ^Barnabas\.Broker\.(KafkaBroker|Lifecycle\.(BrokerOptions|BrokerStartException)|Configuration\.(BrokerConfiguration|ConfigurationException))$
  - exclude:
      type: Type
      uidRegex: ^Barnabas\.(Broker|Network|Protocol)\.
  # What the compiler adds to every record.
  - exclude:
      type: Member
      hasAttribute:
        uid: System.Runtime.CompilerServices.CompilerGeneratedAttribute
  # Every type inherits these.
  - exclude:
      type: Type
      uidRegex: ^System\.(Object|ValueType|Exception)$
