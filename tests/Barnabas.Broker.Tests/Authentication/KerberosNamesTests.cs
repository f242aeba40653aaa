using Barnabas.Broker.Authentication.Kerberos;
using Barnabas.Network.Security;

namespace Barnabas.Broker.Tests.Authentication;

public sealed class KerberosNamesTests
{
    [Theory]
    [InlineData("DEFAULT", "alice/laptop@HOME.TEST", "alice")]
    [InlineData("DEFAULT", "alice@OTHER.TEST", null)]
    [InlineData("RULE:[1:$1@$0](.*@OTHER.TEST)s/@.*//L", "Alice@OTHER.TEST", "alice")]
    [InlineData("RULE:[1:$1@$0](.*@OTHER.TEST)s/@.*//", "alice@OTHER.TEST.NOT", null)]
    [InlineData("RULE:[2:$2-$1]s/a/o/g/U,DEFAULT", "kafka/a@HOME.TEST", "O-KOFKO")]
    [InlineData("RULE:[2:$2-$1]s/a/o/g/U,DEFAULT", "kafka@HOME.TEST", "kafka")]
    [InlineData(@"RULE:[1:$1](App\..*)s/App\.(.*)/$1/", "App.billing@HOME.TEST", "billing")]
    [InlineData("RULE:[1:$1@$0],DEFAULT", "alice@HOME.TEST", null)]
    [InlineData(@"RULE:[1:$1]s/(?<first>\w+)\.(\w+)/$1/", "alice.admin@HOME.TEST", "alice")]
    [InlineData(@"RULE:[1:$1]s/\./\-/g", "a.b.c@HOME.TEST", "a-b-c")]
    [InlineData(@"RULE:[1:$1](\w+)", "müller@HOME.TEST", null)]
    public void The_first_rule_that_applies_names_the_user(string rules, string principal, string? user) =>
        Assert.Equal(user, new KerberosNames(rules.Split(','), "HOME.TEST").UserOf(principal));

    [Theory]
    [InlineData("default")]
    [InlineData("RULE:[1:$2]")]
    [InlineData("RULE:[1:$1]s/[//")]
    [InlineData("RULE:[1:$10]")]
    [InlineData("RULE:[1:$1]s/a/$&/")]
    [InlineData("RULE:[1:$1]s/(?U)a/b/")]
    public void A_malformed_rule_is_quoted(string rule) => Assert.Contains(rule, Assert.Throws<SettingException>(() => new KerberosNames([rule], "HOME.TEST")).Message);
}
