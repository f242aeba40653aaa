using Barnabas.Broker.Configuration;
using Barnabas.Broker.Tests.Configs;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Testing;

namespace Barnabas.Broker.Tests.Configuration;

public sealed class ProtectiveSettingsTests
{
    private const string DefaultBuilder = "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder";
    private const string ZooKeeperMode = "zookeeper.connect=localhost:2181\nlisteners=PLAINTEXT://:1,SSL://:2\n";

    [Theory]
    [InlineData("", "create.topic.policy.class.name", "org.example.Policy")]
    [InlineData("", "alter.config.policy.class.name", "org.example.Policy")]
    [InlineData("", "client.quota.callback.class", "org.example.Quotas")]
    [InlineData("", "security.providers", "org.example.Fips")]
    [InlineData("", "principal.builder.class", "org.example.Names")]
    [InlineData("", "listener.name.plaintext.principal.builder.class", "org.example.Names")]
    [InlineData(ZooKeeperMode, "control.plane.listener.name", "SSL")]
    [InlineData(ZooKeeperMode + "password.encoder.secret=s\n", "password.encoder.cipher.algorithm", "AES/GCM/NoPadding")]
    public void Protection_that_cannot_be_applied_stops_the_start(string others, string key, string value)
    {
        string message = Assert.Throws<ConfigurationException>(() => Parse($"{others}{key}={value}")).Message;

        Assert.StartsWith($"{key} is {value}, but", message);
        Assert.Contains("Remove the key", message);
    }

    [Theory]
    [InlineData($"principal.builder.class={DefaultBuilder} \nlistener.name.plaintext.principal.builder.class={DefaultBuilder}")]
    [InlineData("create.topic.policy.class.name=\nalter.config.policy.class.name= \nsecurity.providers=")]
    [InlineData("listener.name.elsewhere.principal.builder.class=org.example.Names")]
    [InlineData(ZooKeeperMode + "control.plane.listener.name=PLAINTEXT\ninter.broker.listener.name=SSL")]
    public void Settings_that_ask_for_no_further_protection_are_accepted(string lines) => Assert.Empty(Parse(lines).Errors);

    [Theory]
    [InlineData("principal.builder.class")]
    [InlineData("listener.name.plaintext.principal.builder.class")]
    public void A_dynamic_principal_builder_is_refused_and_a_stored_one_stops_the_start_unless_overruled(string key)
    {
        Dictionary<string, string> none = [], dynamic = new() { [key] = "org.example.Names" };

        Assert.Contains("cannot load Java classes", DynamicBrokerRules.Validate(dynamic, isPerBroker: true));
        Assert.Contains($"--override {key}={DefaultBuilder}", Parse("").WithDynamic(none, dynamic).ErrorOfStoredValues());
        Assert.Null(Parse($"{key}={DefaultBuilder}").WithDynamic(none, dynamic).ErrorOfStoredValues());
    }

    [Theory]
    [InlineData("SSL://:2", true)]
    [InlineData("PLAINTEXT://127.0.0.1:1,SSL://:2", true)]
    [InlineData("PLAINTEXT://:1,SSL://:2,SASL_SSL://:3", false)]
    public void A_dynamic_change_cannot_pretend_to_close_a_listener(string listeners, bool isRefused)
    {
        BrokerConfiguration current = Parse("listeners=PLAINTEXT://:1,SSL://:2");
        BrokerConfiguration next = current.WithDynamic(new Dictionary<string, string>(), new Dictionary<string, string> { ["listeners"] = listeners });

        Assert.Equal(isRefused, ProtectiveSettings.ErrorOfListeners(current, next) is not null);
    }

    [Fact]
    public async Task A_node_does_not_start_with_a_principal_builder_in_its_metadata()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        ConfigRecord stored = new() { ResourceType = 4, ResourceName = $"{kafka.Broker.Monitor.Configuration.NodeId}", Name = "principal.builder.class", Value = "org.example.Names" };
        await kafka.KillAsync();
        EarlierLongStringTests.Append(Path.Combine(kafka.DataDirectory, "__cluster_metadata-0"), [(null, MetadataRecordCodec.Encode(new(stored, 0)))]);

        Assert.Contains("It was set dynamically", (await Assert.ThrowsAnyAsync<Exception>(() => kafka.StartAgainAsync())).Message);
    }

    private static BrokerConfiguration Parse(string lines) => BrokerConfiguration.Parse(PropertiesReader.Parse($"node.id=1\n{lines}"));
}
