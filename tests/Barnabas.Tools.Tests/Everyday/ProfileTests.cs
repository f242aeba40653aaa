using System.CommandLine;
using Barnabas.Client.Serialization;
using Barnabas.Tools.CommandLine;

namespace Barnabas.Tools.Tests.Everyday;

public sealed class ProfileTests : Workstation
{
    protected override Dictionary<string, string> BrokerSettings => new() { ["log.retention.ms"] = "604800000" };

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public async Task A_file_from_Windows_becomes_a_private_profile(string encoding)
    {
        await UseAsync($"bootstrap.servers = {Kafka.BootstrapServers}\nlinger.ms=1\n", encoding);

        Assert.Equal($"orders on prod ({Kafka.BootstrapServers}) keeps 7 days.\n", await NotesAsync("topics describe orders"));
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
    [InlineData("topics delete orders --yes --profile prod --command-config ~/other", "metadata.broker.list=localhost:1", "both name")]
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

        Assert.Equal(hasLogin, connection.PropertiesOf(parsed).ContainsKey("schema.registry.basic.auth.user.info"));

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

    [Fact]
    public async Task Changes_name_the_profile_and_their_result_until_it_is_unset()
    {
        await UseAsync($"bootstrap.servers={Kafka.BootstrapServers}");
        (string Command, string Note)[] steps =
        [
            ("topics create ledger --set retention=2GiB", "ledger on @ keeps 7 days, and at most 2 GiB a partition."),
            ("topics create ledger --if-not-exists", "ledger on @ exists already, and was not changed."),
            ("topics set ledger retention=forever", "ledger on @ keeps its records forever."),
            ("topics set ledger retention.bytes=1MiB retention=forever", "ledger on @ keeps at most 1 MiB a partition."),
            ("topics set ledger retention=default", "ledger on @ keeps 7 days."),
            ("topics set ledger retention=1y", "ledger on @ keeps 365 days."),
            ("topics set ledger partitions=2", "ledger on @ has 2 partitions."),
            ("produce ledger -p 1", "ledger on @ has 2 new records."),
            ("consume ledger -g billing --until end", "Using the profile @."),
            ("groups seek billing --to start --dry-run", "billing on @ would handle 2 records again. Nothing was changed."),
            ("groups seek billing --to start", "billing on @ will handle 2 records again."),
            ("groups delete billing --yes", "billing on @ no longer exists."),
            ("topics empty ledger --yes", "ledger on @ is empty."),
            ("topics delete ledger --yes", "ledger on @ no longer exists."),
        ];
        foreach (var (command, note) in steps)
        {
            Assert.Contains(note.Replace("@", $"prod ({Kafka.BootstrapServers})"), await NotesAsync(command, "a\nb"));
        }

        Assert.Empty(await Kafka.Admin.ListGroupsAsync());
        Assert.EndsWith("Commands use localhost:9092.", Assert.Single(await LinesAsync("profile unset")));
        Assert.Equal(["prod"], await LinesAsync("completion --names profile"));
    }

    private async Task UseAsync(string properties, string encoding = "utf-8", string flags = "")
    {
        Variables.Remove(ServersVariable);
        await File.WriteAllBytesAsync(Path.Combine(Home, "given"), SavedOnWindows(properties, encoding));
        await LinesAsync($"profile add prod --command-config ~/given {flags}");
        await LinesAsync("profile use prod");
    }
}
