using Barnabas.Broker.Authentication.Kerberos;
using Barnabas.Network.Security;
using Barnabas.Network.Tls;
using Barnabas.Protocol.Java;

namespace Barnabas.Fuzzing.Targets;

/// <summary>The rules that map a certificate's subject or a Kerberos principal to a user, with the Java patterns in them.</summary>
internal sealed class RulesTarget() : FuzzTarget("rules")
{
    public override IEnumerable<byte[]> Samples => Utf8(
        @"RULE:^CN=(?<name>[^,]+),OU=(admin)$/$1@${name}/L, DEFAULT",
        @"RULE:(?i)^cn=(\w+?)\b.*+$/\$$1/U,RULE:^.*[Cc][Nn]=([a-z&&[^d]]{1,20})(?=,)\Q,OU\E.*$/$1/",
        @"RULE:^CN=(\p{Lower}|\d|\x41|\u00fc)*(?<!x),(?:O|OU)=\S+$/x/",
        @"RULE:[2:$1@$0](.*@EXAMPLE\.COM)s/@.*//g/L",
        @"RULE:[1:$1](al.*)s/(a)(l)/$2$1/");

    public override IEnumerable<byte[]> Tokens => Utf8(
        "RULE:", "DEFAULT", "/", ",", "$1", "${a}", "(?<a>", "(?:", "(?i)", "(?x)", "(?s)", "(?m)", "(?=", "(?<=", "(?>", ")", "[^", "]", "&&", "{2,}", "{999}", "*+", "??", "|", "\\1",
        "\\k<a>", "\\p{", "\\Q", "\\E", "\\x{", "\\0", "\\c", "\\R", "\\h", "\\Z", "\U0001F600");

    protected override long BudgetPerByte => 64 << 10;

    protected override bool Accepts(byte[] input) =>
        Passes<SettingException>(() => new PrincipalRules("ssl.principal.mapping.rules", Text(input)).Apply("CN=alice,OU=admin"))
        | Passes<SettingException>(() =>
        {
            KerberosNames names = new([Text(input)], "EXAMPLE.COM");
            // A match that takes too long refuses the client.
            Passes<JavaMatchException>(() => names.UserOf("alice@EXAMPLE.COM"));
            Passes<JavaMatchException>(() => names.UserOf("kafka/host@EXAMPLE.COM"));
        });
}
