using Barnabas.Network.Security;
using Barnabas.Network.Tls;

namespace Barnabas.Network.Tests.Tls;

/// <summary>The expected names were printed by Java 17's X500Principal and by Apache Kafka 4.3's SslPrincipalMapper.</summary>
public sealed class PrincipalTests
{
    [Theory]
    [InlineData("MFwxCzAJBgNVBAYTAkRFMQwwCgYDVQQIEwNOUlcxDjAMBgNVBAcMBUvDtmxuMQ0wCwYDVQQKEwRTaG9wMRAwDgYDVQQLEwdEZXYgT3BzMQ4wDAYDVQQDEwVhbGljZQ==", @"CN=alice,OU=Dev Ops,O=Shop,L=Köln,ST=NRW,C=DE")]
    [InlineData("MC4xCjAIBgNVBAMTAXgxCjAIBgNVBAUTATcxFDASBgkqhkiG9w0BCQEWBWFAYi5j", @"1.2.840.113549.1.9.1=#16056140622e63,2.5.4.5=#130137,CN=x")]
    [InlineData("MFwxDTALBgNVBAkTBE1haW4xEzARBgoJkiaJk/IsZAEZFgNjb20xFzAVBgoJkiaJk/IsZAEZFgdleGFtcGxlMR0wCgYDVQQDEwN0d28wDwYKCZImiZPyLGQBARMBdQ==", @"CN=two+UID=u,DC=example,DC=com,STREET=Main")]
    [InlineData("MCYxDDAKBgNVBAoMA3EiXDEWMBQGA1UEAwwNYSxiPWMrZDxlPiNmOw==", @"CN=a\,b\=c\+d\<e\>\#f\;,O=q\""\\")]
    [InlineData("MBExDzANBgNVBAMTBiAgYSBiIA==", @"CN=\ \ a b\ ")]
    public void Subject_is_written_as_by_Java(string encoded, string expected) => Assert.Equal(expected, DistinguishedName.Format(new(Convert.FromBase64String(encoded))));

    [Theory]
    [InlineData(@"DEFAULT", @"CN=Alice,OU=Ops,O=a/b")]
    [InlineData(@"RULE:^CN=(.*?),OU=Ops.*$/$1/L, DEFAULT", @"alice")]
    [InlineData(@"RULE:^CN=(.*?),OU=(.*?),.*$/$1@$2/U", @"ALICE@OPS")]
    [InlineData(@"RULE:CN=Alice/partial/,RULE:.*O=(a\/b)/$1\/$12$3/", @"a/b/a/b2$3")]
    [InlineData(@"RULE:(.*)/x$1/", @"xCN=Alice,OU=Ops,O=a/bx")]
    [InlineData(@"RULE:^CN=(?<n>\w{1,9}),.*/${n}/,,DEFAULT,", @"Alice")]
    public void Rules_map_as_in_Kafka(string rules, string expected) => Assert.Equal(expected, new PrincipalRules("key", rules).Apply("CN=Alice,OU=Ops,O=a/b"));

    [Theory]
    [InlineData("RULE:CN=(.*)/$1")]
    [InlineData("RULE:CN=(.*/$1/")]
    [InlineData("DEFAULT,rule")]
    public void Malformed_rule_names_its_key(string rules) => Assert.StartsWith("key ", Assert.Throws<SettingException>(() => new PrincipalRules("key", rules)).Message);
}
