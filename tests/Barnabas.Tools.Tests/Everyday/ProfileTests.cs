using System.CommandLine;
using Barnabas.Client.Serialization;
using Barnabas.Tools.CommandLine;

namespace Barnabas.Tools.Tests.Everyday;

public sealed class ProfileTests : Workstation
{
    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public async Task A_file_from_Windows_becomes_a_private_profile(string encoding)
    {
        await UseAsync($"bootstrap.servers = {Kafka.BootstrapServers}\nlinger.ms=1\n", encoding);

        Assert.Empty((await RunAsync("topics describe orders", [])).Succeeded().Error);
        Assert.Equal(["prod"], await LinesAsync("completion --names profile"));
        string saved = Path.Combine(Home, "barnabas", "profiles", "prod.properties");
        Assert.True(OperatingSystem.IsWindows() || File.GetUnixFileMode(saved) == (UnixFileMode.UserRead | UnixFileMode.UserWrite));
    }

    [Fact]
    public async Task An_address_gets_nothing_from_the_current_profile()
    {
        await UseAsync($"bootstrap.servers={Kafka.BootstrapServers}\nsecurity.protocol=UNUSABLE");
        Assert.Contains("security.protocol", await ErrorAsync("topics list"));

        Assert.Equal(["orders"], await LinesAsync($"completion --names topic --bootstrap-server {Kafka.BootstrapServers}"));
        Variables[ServersVariable] = Kafka.BootstrapServers;
        Assert.Equal(["orders"], await LinesAsync("completion --names topic"));
    }

    [Fact]
    public async Task Kafkas_flags_have_no_default_cluster()
    {
        Assert.Contains("--bootstrap-server is missing", await ErrorAsync("topics --delete --topic orders"));
        await UseAsync($"bootstrap.servers={Kafka.BootstrapServers}");
        Assert.Contains("--bootstrap-server is missing", await ErrorAsync("topics --delete --topic orders"));

        Assert.Equal(["orders"], await LinesAsync("topics --list --profile prod"));
    }

    [Theory]
    [InlineData("produce orders")]
    [InlineData("consume orders --until end --group billing")]
    [InlineData("topics delete orders --yes")]
    [InlineData("topics --delete --topic orders --profile prod")]
    [InlineData("console-producer --topic orders --profile prod")]
    public async Task A_read_only_profile_refuses_changes(string command)
    {
        await UseAsync($"bootstrap.servers={Kafka.BootstrapServers}", flags: "--read-only");

        Assert.Contains("prod is read-only", await ErrorAsync(command, "a"));
        Assert.Empty(await LinesAsync("consume orders --until end"));
    }

    [Fact]
    public async Task A_read_only_profile_allows_offsets_and_a_dry_run()
    {
        await LinesAsync("consume orders --until end --group billing");
        await UseAsync($"bootstrap.servers={Kafka.BootstrapServers}", flags: "--read-only");

        Assert.Contains("orders:0:0", await LinesAsync("get-offsets --topic orders --profile prod"));
        Assert.NotEmpty(await LinesAsync("groups seek billing --to start --topic orders --dry-run"));
        Assert.Contains("read-only", await ErrorAsync("groups seek billing --to start"));
    }

    [Theory]
    [InlineData("topics delete orders --yes --command-config ~/other", "security.protocol=PLAINTEXT", "names no cluster")]
    [InlineData("console-producer --topic orders --profile prod --producer.config ~/other", "bootstrap.servers=", "both name")]
    [InlineData("console-producer --topic orders --profile prod --producer.config ~/other", "linger.ms=1", "acks")]
    public async Task Further_settings_neither_confuse_clusters_nor_replace_the_profile(string command, string other, string error)
    {
        await UseAsync($"bootstrap.servers={Kafka.BootstrapServers}\nacks=unusable");
        await File.WriteAllTextAsync(Path.Combine(Home, "other"), other);

        Assert.Contains(error, await ErrorAsync(command, "a"));
    }

    [Theory]
    [InlineData("http://saved.invalid", true)]
    [InlineData("http://other.invalid", false)]
    public async Task Only_the_saved_registry_gets_the_saved_login(string url, bool hasLogin)
    {
        await UseAsync($"bootstrap.servers={Kafka.BootstrapServers}\nschema.registry.url=http://saved.invalid\nbasic.auth.user.info=a:b");
        var connection = new Connection { HasDefaults = true, Registry = new Option<string?>("--schema-registry") };
        connection.Profile.Variables = Variables.GetValueOrDefault;

        var parsed = new Command("console") { connection.Registry }.Parse(["--schema-registry", url]);

        Assert.Equal(hasLogin, connection.PropertiesOf(parsed).ContainsKey("basic.auth.user.info"));

        connection = connection.WithCommandConfig(connection.CommandConfig);
        parsed = new Command("console-consumer") { connection.Profile }.Parse(["--profile", "prod"]);
        var saved = new SchemaRegistryOptions();
        Assert.Equal(hasLogin, ReferenceEquals(saved, connection.RegistryFor(parsed, new() { ["schema.registry.url"] = url }, saved)));
    }

    [Theory]
    [InlineData("balance --status")]
    [InlineData("features --profile prod describe")]
    public async Task A_read_only_profile_may_look(string command)
    {
        await UseAsync($"bootstrap.servers={Kafka.BootstrapServers}", flags: "--read-only");
        Assert.NotEmpty(await LinesAsync(command));
    }

    private async Task UseAsync(string properties, string encoding = "utf-8", string flags = "")
    {
        Variables.Remove(ServersVariable);
        await File.WriteAllBytesAsync(Path.Combine(Home, "given"), SavedOnWindows(properties, encoding));
        await LinesAsync($"profile add prod --command-config ~/given {flags}");
        await LinesAsync("profile use prod");
    }
}
