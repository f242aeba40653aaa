using Barnabas.Network.Security;

namespace Barnabas.Network.Tests.Security;

public sealed class ConfigProvidersTests : IDisposable
{
    private const string Package = "org.apache.kafka.common.config.provider";

    private readonly string _directory = Directory.CreateTempSubdirectory("barnabas-providers-").FullName;
    private readonly ConfigProviders _providers;

    public ConfigProvidersTests()
    {
        File.WriteAllText(Path.Combine(_directory, "secrets"), "user = alice\npassword=hunter$1${env:B}\n");
        File.WriteAllText(Path.Combine(_directory, "token"), "abc\r\n");
        Environment.SetEnvironmentVariable("PROVIDED_ONE", "1");
        _providers = new(new Dictionary<string, string>
        {
            ["config.providers"] = "file, dir,env,vault",
            ["config.providers.file.class"] = $"{Package}.FileConfigProvider",
            ["config.providers.dir.class"] = $"{Package}.DirectoryConfigProvider",
            ["config.providers.dir.param.allowed.paths"] = _directory,
            ["config.providers.env.class"] = $"{Package}.EnvVarConfigProvider",
            ["config.providers.env.param.allowlist.pattern"] = @"PROVIDED_\p{Upper}++",
            ["config.providers.vault.class"] = "com.example.Vault",
        }.GetValueOrDefault);
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("u=${file:HERE/secrets:user} p=${file:HERE/secrets:password};", "u=alice p=hunter$1${env:B};")]
    [InlineData("${dir:HERE:token}", "abc")]
    [InlineData("${env:PROVIDED_ONE}${env::PROVIDED_ONE}", "11")]
    [InlineData("${1} ${a b} ${", "${1} ${a b} ${")]
    public void References_are_replaced_once(string value, string expected) => Assert.Equal(expected, Resolve(value));

    [Theory]
    [InlineData("${file:HERE/secrets:pasword}", "has no key pasword")]
    [InlineData("${file:HERE/missing:a}", "cannot be read")]
    [InlineData("${dir:HERE:../token}", "outside config.providers.dir.param.allowed.paths")]
    [InlineData("${dir:HERE-more:token}", "outside config.providers.dir.param.allowed.paths")]
    [InlineData("${env:NOT_PROVIDED_ONE}", "allowlist.pattern does not match")]
    [InlineData("${env:PROVIDED_TWO}", "no environment variable PROVIDED_TWO")]
    [InlineData("${vault:a:b}", "config.providers.vault.class is 'com.example.Vault'")]
    public void Reference_that_leads_nowhere_is_named_without_the_rest_of_the_value(string value, string reason)
    {
        string message = Assert.Throws<SettingException>(() => Resolve("hunter2 " + value)).Message;
        Assert.StartsWith("some.key refers to ${", message);
        Assert.Contains(reason, message);
        Assert.DoesNotContain("hunter", message);
    }

    [Theory]
    [InlineData("${other:hunter2}")]
    [InlineData("${hunter2}")]
    [InlineData("${HUNTER:-hunter2}")]
    public void Reference_without_a_provider_is_refused(string value)
    {
        string message = Assert.Throws<SettingException>(() => Resolve(value)).Message;
        Assert.Contains("config.providers", message);
        Assert.DoesNotContain("hunter", message);
    }

    [Theory]
    [InlineData("a\"b\\c\n")]
    [InlineData("a\\\"b\\\\c")]
    public void Secret_in_JAAS_text_is_escaped_once(string secret)
    {
        File.WriteAllText(Path.Combine(_directory, "login"), secret);
        Assert.Equal("password=\"a\\\"b\\\\c\"", _providers.Resolve("sasl.jaas.config", $"password=\"${{dir:{_directory}:login}}\""));
    }

    private string Resolve(string value) => _providers.Resolve("some.key", value.Replace("HERE", _directory));
}
