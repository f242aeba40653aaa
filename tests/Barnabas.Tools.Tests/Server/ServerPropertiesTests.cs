using Barnabas.Broker.Configuration;
using Barnabas.Cli.Server;

namespace Barnabas.Tools.Tests.Server;

public sealed class ServerPropertiesTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Fact]
    public void Without_a_file_it_is_a_single_broker_for_this_machine()
    {
        var configuration = BrokerConfiguration.Parse(ServerProperties.Read(null, ["num.partitions=3"], environment: null));
        Assert.True(configuration.IsSingleNode);
        Assert.Equal("localhost", Assert.Single(configuration.Listeners).Host);
        Assert.Equal(3, configuration.NumPartitions);
        Assert.Equal("barnabas", Path.GetFileName(Assert.Single(configuration.LogDirs)));
    }

    [Fact]
    public void Console_is_on_by_default_only_without_a_file_and_outside_a_container()
    {
        const string Key = "barnabas.http.listener";
        Assert.Equal("auto", ServerProperties.Read(null, [], environment: null)[Key]);
        Assert.Equal("", ServerProperties.Read(null, [$"{Key}="], environment: null)[Key]);
        Assert.DoesNotContain(Key, ServerProperties.Read(_file, [], environment: null));
        Assert.DoesNotContain(Key, ServerProperties.Read(null, [], new Dictionary<string, string>()));
    }

    [Fact]
    public void Directory_that_is_named_takes_the_place_of_the_users() =>
        Assert.Equal(["/srv/kafka"], BrokerConfiguration.Parse(ServerProperties.Read(null, ["log.dir=/srv/kafka"], environment: null)).LogDirs);

    [Fact]
    public void Container_without_configuration_serves_clients_outside()
    {
        var configuration = BrokerConfiguration.Parse(ServerProperties.Read(null, [], new Dictionary<string, string>()));
        Assert.Equal("", Assert.Single(configuration.Listeners).Host);
        Assert.Equal("localhost", Assert.Single(configuration.AdvertisedListeners).Host);
        Assert.Equal(["/var/lib/kafka/data"], configuration.LogDirs);
    }

    [Fact]
    public void File_without_an_address_opens_all_interfaces_only_in_a_container()
    {
        File.WriteAllText(_file, "node.id=1\nprocess.roles=broker,controller\n");

        Assert.Equal("localhost", HostOf(environment: null));
        Assert.Equal("", HostOf([]));

        string HostOf(Dictionary<string, string>? environment) =>
            Assert.Single(BrokerConfiguration.Parse(ServerProperties.Read(_file, [], environment)).Listeners).Host;
    }

    [Fact]
    public void Override_wins_over_variable_and_variable_over_file()
    {
        File.WriteAllText(_file, "node.id=5\nnum.partitions=1\nnum.io.threads=1\nmessage.max.bytes=1000\n");
        var environment = new Dictionary<string, string> { ["KAFKA_NUM_PARTITIONS"] = "2", ["KAFKA_NUM_IO_THREADS"] = "2" };
        var configuration = BrokerConfiguration.Parse(ServerProperties.Read(_file, ["num.io.threads=3"], environment));
        Assert.Equal((5, 1000, 2, 3), (configuration.NodeId, configuration.MessageMaxBytes, configuration.NumPartitions, configuration.NumIoThreads));
    }

    [Theory]
    [InlineData("PLAINTEXT://:9092", "localhost:9092")]
    [InlineData("PLAINTEXT://0.0.0.0:9092", "localhost:9092")]
    [InlineData("CONTROLLER://:9093,BROKER://10.0.0.5:9094", "10.0.0.5:9094")]
    [InlineData("BROKER://[::]:9094", "localhost:9094")]
    [InlineData("CONTROLLER://:9093", "localhost:9093")]
    public void Health_is_asked_of_the_first_listener_for_clients_if_there_is_one(string listeners, string address) =>
        Assert.Equal(address, ServerHealthCommand.AddressOf(new Dictionary<string, string> { ["listeners"] = listeners, ["controller.listener.names"] = "CONTROLLER" }));

    [Theory]
    [InlineData("SASL_SSL://:9092", "", true)]
    [InlineData("outside://:9092", "OUTSIDE:SSL", true)]
    [InlineData("SSL://:9092", "SSL:PLAINTEXT", false)]
    public void Health_check_knows_a_listener_with_tls(string listeners, string protocols, bool hasTls)
    {
        Dictionary<string, string> properties = new() { ["listeners"] = listeners, ["listener.security.protocol.map"] = protocols };

        Assert.Equal(hasTls, ServerHealthCommand.HasTls(properties));
    }
}
