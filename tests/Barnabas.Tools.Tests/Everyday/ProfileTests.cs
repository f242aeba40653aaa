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

    private async Task UseAsync(string properties, string encoding = "utf-8", string flags = "")
    {
        Variables.Remove(ServersVariable);
        await File.WriteAllBytesAsync(Path.Combine(Home, "given"), SavedOnWindows(properties, encoding));
        await LinesAsync($"profile add prod --command-config ~/given {flags}");
        await LinesAsync("profile use prod");
    }
}
