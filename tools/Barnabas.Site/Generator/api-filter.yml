# The types that are meant for users. The first rule that matches decides.
apiRules:
  # Of the package Barnabas.Protocol, only these types. The others are Kafka's messages and their parts.
  - include:
      type: Type
      uidRegex: ^Barnabas\.(Protocol\.(Apis\.ApiKey|Configuration\.JavaProperties|Errors\.ErrorCode(Extensions)?|Records\.CompressionCodec)|Network\.Serving\.SecurityProtocol)$
  - exclude:
      type: Type
      uidRegex: ^Barnabas\.(Network|Protocol)\.
  # What the compiler adds to every record.
  - exclude:
      type: Member
      hasAttribute:
        uid: System.Runtime.CompilerServices.CompilerGeneratedAttribute
  # Every type inherits these.
  - exclude:
      type: Type
      uidRegex: ^System\.(Object|ValueType|Exception)$
