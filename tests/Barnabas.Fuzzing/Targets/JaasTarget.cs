using Barnabas.Network.Sasl;
using Barnabas.Network.Sasl.Jaas;
using Barnabas.Network.Security;

namespace Barnabas.Fuzzing.Targets;

/// <summary>JAAS text, both as <c>sasl.jaas.config</c> and as a file.</summary>
internal sealed class JaasTarget() : FuzzTarget("jaas")
{
    private static readonly SystemProperties Properties = new(new Dictionary<string, string> { ["home"] = "/etc/kafka" });

    public override IEnumerable<byte[]> Samples => Utf8(
        """org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password='se\"c\101ret' user_bob=word;""",
        """
        // A comment
        KafkaServer {
            com.sun.security.auth.module.Krb5LoginModule required /* inline */ useKeyTab=true keyTab="${home}${/}kafka.keytab";
            # Another one
            org.apache.kafka.common.security.scram.ScramLoginModule optional;
        };
        Client { a.Module sufficient name="value"; };
        """);

    public override IEnumerable<byte[]> Tokens => Utf8("required", "{", "};", ";", "=", "\"", "'", "\\", "\\377", "/*", "*/", "//", "#", "${", "${home}", "\n", "\u201C", "\u00A0");

    protected override bool Accepts(byte[] input) =>
        Passes<SettingException>(() => JaasParser.ParseProperty(Text(input), "sasl.jaas.config"))
        | Passes<SettingException>(() => JaasParser.ParseFile(Text(input), "jaas.conf", Properties));
}
