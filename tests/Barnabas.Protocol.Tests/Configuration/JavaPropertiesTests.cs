using System.Text;
using Barnabas.Protocol.Configuration;

namespace Barnabas.Protocol.Tests.Configuration;

public sealed class JavaPropertiesTests
{
    [Theory]
    [InlineData("a=b", "a", "b")]
    [InlineData("a = b ", "a", "b ")]
    [InlineData("a:b", "a", "b")]
    [InlineData("a b", "a", "b")]
    [InlineData("a\t=\tb", "a", "b")]
    [InlineData("a", "a", "")]
    [InlineData("a==b", "a", "=b")]
    [InlineData("a=b\\\n   c", "a", "bc")]
    [InlineData("a=b\\\r\n   c\r\n", "a", "bc")]
    [InlineData("a=b\\\r\tc\r", "a", "bc")]
    [InlineData("a=b\\\n# c", "a", "b# c")]
    [InlineData("a=b\\\n\n", "a", "b")]
    [InlineData("\\\n# c\na=b", "a", "b")]
    [InlineData("a=b\\", "a", "b")]
    [InlineData("a=b\\\\", "a", "b\\")]
    [InlineData("a\\=b=c", "a=b", "c")]
    [InlineData("a\\ b=c", "a b", "c")]
    [InlineData("a=\\u00e9\\t\\n\\q", "a", "é\t\nq")]
    [InlineData("# x=y\n! y=z\n\n\fa=b\r\n", "a", "b")]
    [InlineData("a=1\na=2", "a", "2")]
    [InlineData("a=b\u0085c\fd", "a", "b\u0085c\fd")]
    public void A_file_reads_as_Java_reads_it(string text, string key, string value) => Assert.Equal(new(key, value), Assert.Single(JavaProperties.Parse(text)));

    [Theory]
    [InlineData("utf-8", false)]
    [InlineData("utf-8", true)]
    [InlineData("utf-16", true)]
    [InlineData("utf-16BE", true)]
    [InlineData("utf-32", true)]
    [InlineData("iso-8859-1", false)]
    public void A_file_is_read_in_the_encoding_that_it_was_saved_in(string encoding, bool marked)
    {
        Encoding saved = Encoding.GetEncoding(encoding);
        byte[] file = [.. marked ? saved.Preamble : [], .. saved.GetBytes("group.id=prüfer\r\nclient.id=é\r\n")];
        Assert.Equal(new Dictionary<string, string> { ["group.id"] = "prüfer", ["client.id"] = "é" }, JavaProperties.Parse(file));
    }

    [Fact]
    public void A_line_in_another_encoding_changes_no_other() => Assert.Equal(
        new Dictionary<string, string> { ["a"] = "ü", ["b"] = "é" },
        JavaProperties.Parse([.. "a=ü\n"u8, .. Encoding.Latin1.GetBytes("# für\nb=é")]));

    [Theory]
    [InlineData("a=b\nlog.dirs=C:\\users\\data", "line 2 has a \\u that is not followed by four hexadecimal digits; a backslash itself is written \\\\.")]
    [InlineData("a=\\u12", "line 1 has a \\u that is not followed by four hexadecimal digits; a backslash itself is written \\\\.")]
    public void A_malformed_escape_is_named_with_its_line(string text, string message) => Assert.Equal(message, Assert.Throws<FormatException>(() => JavaProperties.Parse(text)).Message);
}
