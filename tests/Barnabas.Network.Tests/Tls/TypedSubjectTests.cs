using Barnabas.Network.Tls;

namespace Barnabas.Network.Tests.Tls;

public sealed class TypedSubjectTests
{
    [Theory]
    [InlineData("CN=alice, O=Shop", "CN=alice,O=Shop")]
    [InlineData("cn=Alice,o=Shop", "CN=Alice,O=Shop")]
    [InlineData("CN=alice, O=\"Shop, Inc.\", S=Bayern", @"CN=alice,O=Shop\, Inc.,ST=Bayern")]
    [InlineData("EMAILADDRESS=a@b, CN=alice", "1.2.840.113549.1.9.1=#1603614062,CN=alice")]
    [InlineData("subject=O=Shop, CN=alice", "CN=alice,O=Shop")]
    [InlineData("O = Shop, CN = alice", "CN=alice,O=Shop")]
    [InlineData("/O=Shop/CN=alice", "CN=alice,O=Shop")]
    public void A_subject_as_other_tools_print_it_gets_its_spelling(string typed, string name)
    {
        Assert.Contains($"Write User:{name}. ", DistinguishedName.ErrorOfTyped(typed));
        Assert.Null(DistinguishedName.ErrorOfTyped(name));
    }

    [Theory]
    [InlineData("alice")]
    [InlineData("YWxpY2U=")]
    [InlineData("cn=alice,o=shop")]
    [InlineData(@"CN=Doe\, Jane\ +UID=7,O=Shop")]
    public void Other_names_are_accepted(string name) => Assert.Null(DistinguishedName.ErrorOfTyped(name));
}
