using Barnabas.Client.Hosting.Registration;
using Barnabas.Client.Producing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Barnabas.Client.Hosting.Tests.Registration;

public sealed class ConnectionStringTests(Cluster cluster)
{
    [Theory]
    [InlineData(null, null, "default:1")]
    [InlineData("audit", null, "audit:1,audit:2")]
    [InlineData(null, "Clients:Audit", "audit:1,audit:2")]
    [InlineData("other", null, "default:1")]
    [InlineData("orders", null, "default:1")]
    [InlineData("audit", "Explicit", "explicit:1")]
    public void Client_takes_its_own_address_or_the_connection_string_of_its_name_or_the_default_one(string? serviceKey, string? section, string expected)
    {
        HostApplicationBuilder builder = cluster.NewHost(
            ("ConnectionStrings:kafka", "default:1"),
            ("ConnectionStrings:audit", "audit:1,audit:2"),
            ("ConnectionStrings:orders", "Host=db:5432;Password=secret"),
            ("Explicit:BootstrapServers", "explicit:1"));
        using IHost host = builder.Build();
        IConfiguration? own = section is null ? null : builder.Configuration.GetSection(section);

        Assert.Equal(expected, ClientDefaults.Producer(host.Services, own, serviceKey).BootstrapServers);
        Assert.Equal(expected, ClientDefaults.Consumer(host.Services, own, serviceKey).BootstrapServers);
        Assert.Equal(expected, ClientDefaults.Admin(host.Services, own, serviceKey).BootstrapServers);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("audit")]
    public async Task Connection_string_is_all_that_a_producer_needs(string? name)
    {
        string topic = await cluster.NewTopicAsync();
        HostApplicationBuilder builder = cluster.NewHost(($"ConnectionStrings:{name ?? "kafka"}", cluster.Kafka.BootstrapServers));
        builder.Services.AddKafkaProducer<string, string>(name);
        using IHost host = builder.Build();

        var producer = host.Services.GetRequiredKeyedService<IKafkaProducer<string, string>>(name);

        Assert.Equal(0, (await producer.SendAsync(new(topic, "k", "v")).WaitAsync(Cluster.Bound)).Offset);
    }
}
