using Barnabas.Client.Configuration;
using Barnabas.Client.Hosting.Registration;
using Barnabas.Client.Producing;
using Microsoft.Extensions.Configuration;

namespace Barnabas.Client.Hosting.Tests.Registration;

public sealed class KafkaPropertiesTests
{
    [Theory]
    [InlineData("linger.ms")]
    [InlineData("linger:ms")]
    [InlineData("LINGER:MS")]
    [InlineData("LingerMs")]
    [InlineData("queue.buffering.max.ms")]
    public void A_key_may_be_written_with_dots_as_sections_or_as_in_Confluent_Kafka(string key)
    {
        SharedProperties shared = new(Section((key, "20")));
        Assert.Equal(20, ProducerOptions.FromProperties(KafkaProperties.Of(ClientKind.Producer, [shared], null)).LingerMs);
        Assert.Equal(20, ProducerOptions.FromProperties(KafkaProperties.Of(ClientKind.Producer, [new(Section(("linger.ms", "7")))], Section((key, "20")))).LingerMs);
    }

    [Fact]
    public void An_array_is_a_list() =>
        Assert.Equal([new("bootstrap.servers", "a:9092,b:9092")], KafkaProperties.Of(ClientKind.Producer, [], Section(("bootstrap.servers:0", "a:9092"), ("bootstrap.servers:1", "b:9092"))));

    [Fact]
    public void Own_properties_come_above_shared_ones_and_shared_ones_of_other_clients_are_passed_over()
    {
        SharedProperties[] shared = [new(Section(("bootstrap.servers", "shared:9092"), ("client.id", "shared"), ("group.id", "readers"), ("producer:linger.ms", "7")))];

        var properties = KafkaProperties.Of(ClientKind.Producer, shared, Section(("client.id", "own")));

        Assert.Equal([new("bootstrap.servers", "shared:9092"), new("client.id", "shared"), new("client.id", "own")], properties);
    }

    [Fact]
    public void An_unknown_key_of_the_clients_own_is_kept_so_that_the_client_names_it() =>
        Assert.Equal([new("no.such.key", "1")], KafkaProperties.Of(ClientKind.Admin, [], Section(("no.such.key", "1"))));

    [Fact]
    public void A_shared_key_that_no_client_knows_is_passed_to_the_first_client_so_that_it_warns()
    {
        SharedProperties[] shared = [new(Section(("IsolationLevl", "a"), ("Linger:Mss", "b"), ("GroupId", "c"), ("Audit:Acks", "d"), ("Clients:Mail:Acks", "e")))];

        Assert.Equal([new("IsolationLevl", "a"), new("Linger.Mss", "b")], KafkaProperties.Of(ClientKind.Producer, shared, null));
        Assert.Empty(KafkaProperties.Of(ClientKind.Producer, shared, null));
    }

    private static IConfigurationRoot Section(params (string Key, string Value)[] values) =>
        new ConfigurationBuilder().AddInMemoryCollection(values.Select(static pair => KeyValuePair.Create(pair.Key, (string?)pair.Value))).Build();
}
