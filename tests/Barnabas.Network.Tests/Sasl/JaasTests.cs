using Barnabas.Network.Sasl;
using Barnabas.Network.Sasl.Jaas;
using Barnabas.Network.Security;

namespace Barnabas.Network.Tests.Sasl;

public sealed class JaasTests
{
    private const string Key = "sasl.jaas.config";
    private const string Plain = "org.apache.kafka.common.security.plain.PlainLoginModule";

    [Theory]
    [InlineData("M required password=a-b_c$.1;", "a-b_c$.1")]
    [InlineData("M REQUIRED password = 'a \"b\";' ;", "a \"b\";")]
    [InlineData("""M optional password="a\\b\"\t\101\q${x}";""", "a\\b\"\tAq${x}")]
    [InlineData("M required /* password=old */ \"password\"=\"//new\" // why\r\n;", "//new")]
    [InlineData("# Zoë's\nM required password=new\n  # password=old\n;", "new")]
    public void Values_are_read_by_the_rules_of_Java(string text, string password) => Assert.Equal(password, JaasParser.ParseProperty(text, Key)["password"]);

    [Theory]
    [InlineData("M required password=\"hunter2\"", "at character 30, the entry does not end with a semicolon")]
    [InlineData("M password=\"hunter2\";", "the word required")]
    [InlineData("M required password=1hunter2;", "with the double quotes")]
    [InlineData("M required password=my hunter2;", "with the double quotes")]
    [InlineData("M required password=a/hunter2\n;", "contains a slash")]
    [InlineData("M required password=\"hunter2;", "add the closing quote")]
    [InlineData("M required password=“hunter2”;", "typographic quote")]
    [InlineData("M required username=a; password=hunter2;", "text follows the semicolon")]
    public void A_mistake_is_named_without_quoting_the_text(string text, string expected)
    {
        string message = Assert.Throws<SettingException>(() => JaasParser.ParseProperty(text, Key)).Message;

        Assert.StartsWith($"In {Key}, at ", message);
        Assert.Contains(expected, message);
        Assert.DoesNotContain("hunter2", message);
    }

    [Theory]
    [InlineData("A {\n M required a=b\n};", "jaas.conf, at line 3, column 1, the entry does not end with a semicolon")]
    [InlineData("A { M required;", "section A does not end")]
    [InlineData("A { M required keyTab=\"C:\\keys\"; };", "a backslash would vanish")]
    [InlineData("A { }; A { };", "a second section A")]
    [InlineData("A { M required a=\"${nowhere}\"; };", "add it to KAFKA_OPTS")]
    public void A_mistake_in_a_file_is_named(string text, string expected) =>
        Assert.Contains(expected, Assert.Throws<SettingException>(() => JaasParser.ParseFile(text, "jaas.conf", new(JavaOptions.Parse("")))).Message);

    [Theory]
    [InlineData($"{Plain} required;", "-Dorg.apache.kafka.allowed.login.modules=Other")]
    [InlineData($"{Plain} required;", $"-Dorg.apache.kafka.disallowed.login.modules=Other,{Plain}")]
    [InlineData(null, "-Djava.security.auth.login.config=/no/such/jaas.conf")]
    public void An_option_that_stands_in_the_way_is_named(string? text, string option) => Assert.Contains(
        option.Split('=')[0], Assert.Throws<SettingException>(() => JaasLookup.Find(SaslMechanisms.Plain, Key, text, new(JavaOptions.Parse(option)), "KafkaClient")).Message);
}
