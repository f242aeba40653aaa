using Barnabas.Network.Security;

namespace Barnabas.Network.Tests.Security;

public sealed class JavaOptionsTests
{
    [Fact]
    public void Properties_are_picked_from_other_options() => Assert.Equal(
        new Dictionary<string, string> { ["a"] = "2", ["url"] = "x?y=z", ["flag"] = "", ["file"] = "/jaas.conf" },
        JavaOptions.Parse("\"-Da=1 -Xmx1g\t-Durl=x?y=z -Dflag\n-Da=2 -Dfile=/jaas.conf\""));

    [Theory]
    [InlineData("-Dstore=\"C:\\Program Files\\ca.pem\" -Db=1")]
    [InlineData("'-Dstore=C:\\Program Files\\ca.pem' -Db=1")]
    public void Quotes_keep_a_path_with_spaces_together(string options) =>
        Assert.Equal(new Dictionary<string, string> { ["store"] = @"C:\Program Files\ca.pem", ["b"] = "1" }, JavaOptions.Parse(options));
}
