using Barnabas.Network.Security;

namespace Barnabas.Broker.Tests.Configuration;

public sealed class TyposTests
{
    [Theory]
    [InlineData("kitten", "sitting", 3)]
    [InlineData("flaw", "lawn", 2)]
    [InlineData("KAKFA", "kafka", 2)]
    [InlineData("", "abc", 3)]
    [InlineData("Log.Dirs", "log.dirs", 0)]
    public void Typos_are_the_edit_distance_without_letter_case(string one, string other, int typos)
    {
        Assert.Equal((typos, typos), (Typos.Count(one, other), Typos.Count(other, one)));
        Assert.True(Typos.AreWithin(one, other, typos));
        Assert.False(Typos.AreWithin(one, other, typos - 1));
    }
}
