using System.Text;
using Barnabas.Protocol.Configuration;

namespace Barnabas.Tools.Tests.Running;

public sealed class TextFileTests
{
    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    [InlineData("utf-32")]
    public void A_mark_names_the_encoding(string name)
    {
        var encoding = Encoding.GetEncoding(name);
        Assert.Equal("5 €", TextFile.Decode([.. encoding.Preamble, .. encoding.GetBytes("5 €")]));
    }

    [Theory]
    [InlineData("610A80")]
    [InlineData("EFBBBF610AF66C")]
    [InlineData("610A62006300")]
    [InlineData("FFFE61000A0062")]
    public void Other_bytes_are_refused_with_their_line(string hex) =>
        Assert.Matches("^line 2 .*save the file as UTF-8", Assert.Throws<IOException>(() => TextFile.Decode(Convert.FromHexString(hex))).Message);
}
