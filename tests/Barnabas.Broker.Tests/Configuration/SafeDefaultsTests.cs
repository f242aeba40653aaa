using Barnabas.Broker.Configuration;
using Barnabas.Storage.Directories;

namespace Barnabas.Broker.Tests.Configuration;

public sealed class SafeDefaultsTests : IDisposable
{
    private const string InZooKeeperMode = "zookeeper.connect=localhost:2181";
    private const string OnlyBroker = "process.roles=broker\ncontroller.listener.names=CONTROLLER\ncontroller.quorum.voters=2@two:9093";

    private readonly TemporaryDirectory _machine = new();

    public void Dispose() => _machine.Dispose();

    [Theory]
    [InlineData("", "localhost")]
    [InlineData("process.roles=broker,controller", "localhost")]
    [InlineData("listeners=PLAINTEXT://:9092", "")]
    [InlineData("advertised.listeners=PLAINTEXT://one:9092", "")]
    [InlineData(OnlyBroker, "")]
    [InlineData(InZooKeeperMode, "")]
    public void Single_node_that_names_no_address_listens_on_localhost(string lines, string host) =>
        Assert.Equal(host, Assert.Single(BrokerConfiguration.Parse(PropertiesReader.Parse($"node.id=1\n{lines}")).Listeners).Host);

    [Theory]
    [InlineData("", null, "home/barnabas")]
    [InlineData("", "tmp/kafka-logs", "tmp/kafka-logs")]
    [InlineData("", "home/barnabas-zookeeper-mode", "home/barnabas")]
    [InlineData(InZooKeeperMode, "home/barnabas", "home/barnabas-zookeeper-mode")]
    [InlineData(InZooKeeperMode, "tmp/kafka-logs", "tmp/kafka-logs")]
    [InlineData(OnlyBroker, null, "home/barnabas")]
    [InlineData(OnlyBroker, "home/barnabas-zookeeper-mode", "home/barnabas-zookeeper-mode")]
    public void Data_is_in_the_users_directory_unless_it_is_elsewhere_already(string lines, string? used, string chosen)
    {
        Directory.CreateDirectory(_machine.Combine("tmp", "kafka-logs"));
        if (used is not null)
        {
            Directory.CreateDirectory(_machine.Combine(used, "orders-0"));
        }

        Assert.Equal(Path.GetFullPath(_machine.Combine(chosen)), Path.GetFullPath(Added(lines, _machine.Combine("home"))["log.dirs"]));
    }

    [Theory]
    [InlineData("log.dir=/tmp/kafka-logs")]
    [InlineData("log.dirs=/srv/kafka")]
    public void Directory_that_is_named_is_used(string line) => Assert.DoesNotContain("log.dirs", Added(line, home: ""));

    [Fact]
    public void Node_does_not_guess_between_two_directories_with_data()
    {
        Directory.CreateDirectory(_machine.Combine("tmp", "kafka-logs", "orders-0"));
        Directory.CreateDirectory(_machine.Combine("home", "barnabas", "orders-0"));
        var directories = new DefaultDirectories(_machine.Combine("home"), _machine.Combine("tmp"));
        var node = BrokerConfiguration.Unchecked(PropertiesReader.Parse("node.id=1"));

        var refusal = Assert.Throws<ConfigurationException>(() => SafeDefaults.RequireDirectory(node, directories));

        Assert.Contains($"kafka-logs and {_machine.Combine("home", "barnabas")} have data", refusal.Message);
        Assert.DoesNotContain("log.dirs", SafeDefaults.For(node, directories));
    }

    [Fact]
    public void User_without_a_home_has_to_name_a_directory() =>
        Assert.Contains("log.dirs", Assert.Throws<ConfigurationException>(() => Added("", home: "")).Message);

    private Dictionary<string, string> Added(string lines, string home) => SafeDefaults.For(
        BrokerConfiguration.Unchecked(PropertiesReader.Parse($"node.id=1\n{lines}")), new DefaultDirectories(home, _machine.Combine("tmp")));
}
