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
    [InlineData("a=\\u00e9\\t\\n\\$", "a", "é\t\n$")]
    [InlineData("log.dirs=C\\:\\\\tmp,\\\n  /b", "log.dirs", "C:\\tmp,/b")]
    [InlineData("sasl.jaas.config=M required \\\n  oauth.id=\\\"a\\\";", "sasl.jaas.config", "M required oauth.id=\"a\";")]
    [InlineData("a=\\ ", "a", " ")]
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

    [Theory]
    [InlineData(@"a=RULE:^CN=\s*", "line 2 has a backslash that would vanish")]
    [InlineData(@"log.dirs=C:\tmp", "line 2 (log.dirs) has a backslash that would vanish")]
    [InlineData(@"sasl.jaas.config=M required keyTab=""C:\\keys"";", "in JAAS text")]
    [InlineData("log.dirs=D:\\\\data\\\nnum.partitions=3", "makes the next line a part of the value")]
    [InlineData("ssl.key.password=a\\\nssl.client.auth=required", "makes the next line a part of the value")]
    [InlineData("super.users=User:a;\\ \n  User:b", "a backslash and a space")]
    public void A_backslash_that_was_not_meant_as_an_escape_is_refused(string line, string words) =>
        Assert.Contains(words, Assert.Throws<FormatException>(() => JavaProperties.Parse($"# a\n{line}")).Message);

    [Fact]
    public void A_pattern_keeps_the_backslash_of_a_dot() =>
        Assert.Equal(@"RULE:a\.b=\s", JavaProperties.Parse(@"mapping.rules=RULE\:a\.b\=\\s")["mapping.rules"]);

    [Theory]
    [InlineData("utf-8", "utf-16")]
    [InlineData("utf-16", "utf-8")]
    public void A_line_that_was_appended_in_another_encoding_is_refused(string first, string second)
    {
        Encoding saved = Encoding.GetEncoding(first);
        byte[] file = [.. saved.Preamble, .. saved.GetBytes("a=b\r\n"), .. Encoding.GetEncoding(second).GetBytes("c.d=e\r\n")];
        Assert.StartsWith("line 2 has another encoding", Assert.Throws<FormatException>(() => JavaProperties.Parse(file)).Message);
    }

    [Fact]
    public void A_euro_sign_of_Windows_is_refused() =>
        Assert.Contains("UTF-8", Assert.Throws<FormatException>(() => JavaProperties.Parse([.. "a="u8, 0x80])).Message);

    [Fact]
    public void A_line_in_another_encoding_changes_no_other() => Assert.Equal(
        new Dictionary<string, string> { ["a"] = "ü", ["b"] = "é" },
        JavaProperties.Parse([.. "a=ü\n"u8, .. Encoding.Latin1.GetBytes("# für\nb=é")]));

    [Theory]
    [InlineData("a=b\nlog.dirs=C:\\users\\data", "line 2 has a \\u that is not followed by four hexadecimal digits; a backslash itself is written \\\\.")]
    [InlineData("a=\\u12", "line 1 has a \\u that is not followed by four hexadecimal digits; a backslash itself is written \\\\.")]
    public void A_malformed_escape_is_named_with_its_line(string text, string message) => Assert.Equal(message, Assert.Throws<FormatException>(() => JavaProperties.Parse(text)).Message);
}
