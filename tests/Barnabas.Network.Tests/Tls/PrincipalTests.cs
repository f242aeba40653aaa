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
    [InlineData("MA0xCzAJBgNVBAMTAsO8", "CN=Ã¼")] // UTF-8 in a PrintableString
    [InlineData("MA0xCzAJBgNVBAMUAsO8", "CN=Ã¼")] // UTF-8 in a T61String
    [InlineData("MA8xDTALBgNVBAMeBABhAPw=", "CN=aü")] // BMPString
    public void Subject_is_written_as_by_Java(string encoded, string expected) => Assert.Equal(expected, DistinguishedName.Format(new(Convert.FromBase64String(encoded))));

    [Theory]
    [InlineData(@"DEFAULT", @"CN=Alice,OU=Ops,O=a/b")]
    [InlineData(@"RULE:^CN=(.*?),OU=Ops.*$/$1/L, DEFAULT", @"alice")]
    [InlineData(@"RULE:^CN=(.*?),OU=(.*?),.*$/$1@$2/U", @"ALICE@OPS")]
    [InlineData(@"RULE:CN=Alice/partial/,RULE:.*O=(a\/b)/$1\/$12$3/", @"a/b/a/b2$3")]
    [InlineData(@"RULE:(.*)/x$1/", @"xCN=Alice,OU=Ops,O=a/bx")]
    [InlineData(@"RULE:^CN=(?<n>\w{1,9}),.*/${n}/,,DEFAULT,", @"Alice")]
    [InlineData(@"RULE:^CN=(?<name>[^,]+),OU=(Ops).*/$1/", @"Alice")]
    [InlineData(@"RULE:^CN=(\p{Alpha}++),.*/$1ß/U", @"ALICESS")]
    [InlineData(@"RULE:^CN=([A-Za-z&&[^c]]+),.*/$1/,RULE:.+/other/", @"other")]
    public void Rules_map_as_in_Kafka(string rules, string expected) => Assert.Equal(expected, new PrincipalRules("key", rules).Apply("CN=Alice,OU=Ops,O=a/b"));

    [Theory]
    [InlineData("RULE:CN=(.*)/$1")]
    [InlineData("RULE:CN=(.*/$1/")]
    [InlineData("DEFAULT,rule")]
    [InlineData("RULE:CN=(.*)/$1/l")]
    [InlineData("RULE:a/b/ RULE:c/d/")]
    [InlineData("RULE:CN=.*/$1/")]
    [InlineData("RULE:(?x)CN=(.*)/$1/")]
    public void Malformed_rule_names_its_key(string rules) => Assert.StartsWith("key ", Assert.Throws<SettingException>(() => new PrincipalRules("key", rules)).Message);

    [Fact]
    public void Rule_that_cannot_be_evaluated_does_not_pass_the_subject_to_the_next()
    {
        Assert.Null(new PrincipalRules("key", @"RULE:CN=\b(.*)/$1/,DEFAULT").Apply("CN=a😀", out string? failure));
        Assert.Contains("above U+FFFF", failure);
    }
}
