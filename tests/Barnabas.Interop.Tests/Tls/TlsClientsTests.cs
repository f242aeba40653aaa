using Barnabas.Client.Administration;
using Barnabas.Client.Errors;
using Barnabas.Interop.Tests.Brokers;
using Confluent.Kafka;

namespace Barnabas.Interop.Tests.Tls;

/// <summary>Each client writes a record that is larger than all buffers on its way, and reads it back.</summary>
public sealed class TlsClientsTests(TlsBrokers brokers) : IClassFixture<TlsBrokers>
{
    private static readonly string Value = string.Join(',', Enumerable.Range(0, 100_000));

    private readonly string _topic = BrokerFixture.NewTopicName("tls");

    [Fact]
    public async Task Kcat_with_our_executable()
    {
        string address = await brokers.AddressAsync(isExecutable: true);
        string[] settings = [.. brokers.Librdkafka.Select(static pair => $"-X{pair.Key}={pair.Value}")];
        (await Tool.KcatAsync(address, $"-P -t {_topic}", Value + "\n", settings)).Succeeded();
        Assert.Equal([Value], (await Tool.KcatAsync(address, $"-C -t {_topic} -c 1 -m 30", null, settings)).Succeeded().Lines);
    }

    [Theory]
    [InlineData("kafka")]
    [InlineData("confluent_kafka")]
    public async Task Python(string library)
    {
        Tool.RequirePython(library);
        string[] arguments = [Tool.ScriptPath("tls_round_trip.py"), library, await brokers.AddressAsync(), brokers.Stores, _topic];
        Assert.Equal([Value], (await Tool.RunAsync("/usr/bin/python3", arguments, Value)).Succeeded().Lines);
    }

    [Fact]
    public async Task Confluent_for_dotnet()
    {
        Dictionary<string, string> settings = new(brokers.Librdkafka) { ["bootstrap.servers"] = await brokers.AddressAsync() };
        using var producer = new ProducerBuilder<Null, string>(settings).Build();
        var written = await producer.ProduceAsync(_topic, new() { Value = Value });
        using var consumer = new ConsumerBuilder<Null, string>(new ConsumerConfig(settings) { GroupId = _topic, EnableAutoCommit = false }).Build();
        consumer.Assign(written.TopicPartitionOffset);
        Assert.Equal(Value, consumer.Consume(TimeSpan.FromMinutes(1)).Message.Value);
    }

    /// <summary>Java resumes its session for each further connection, and then does not show the intermediate authority again.</summary>
    [Fact]
    public async Task Java_with_both_versions_of_tls()
    {
        ApacheKafka.Require();
        string common = $"--bootstrap-server {await brokers.AddressAsync()} --topic {_topic} --command-config {brokers.Properties}";
        await using ToolSession java = await ToolSession.StartAsync();
        (await java.RunAsync("console-producer", $"{common} --command-property ssl.enabled.protocols=TLSv1.2", Value + "\n")).Succeeded();
        Assert.Contains(Value, (await java.RunAsync("console-consumer", $"{common} --from-beginning --max-messages 1")).Succeeded().Lines);
        Assert.DoesNotMatch("WARN Closed|ERROR|-secret", brokers.OurLogs);
    }

    [Fact]
    public async Task Our_tools_with_Apache_Kafka()
    {
        string[] common = ["--bootstrap-server", await brokers.AddressAsync(BrokerKind.Apache), "--topic", _topic, "--command-config", brokers.Properties];
        (await Tool.RunAsync(BrokerProcess.Executable(), ["console-producer", .. common], Value + "\n")).Succeeded();
        Assert.Equal([Value], (await Tool.RunAsync(BrokerProcess.Executable(), ["console-consumer", .. common, "--from-beginning", "--max-messages", "1"])).Succeeded().Lines);
    }

    [Theory]
    [InlineData("TLSv1.2")]
    [InlineData("TLSv1.3")]
    public async Task Our_client_with_Apache_Kafka_and_its_refusals(string version)
    {
        var options = AdminOptions.FromProperties([.. brokers.Librdkafka, new("ssl.protocol", version), new("bootstrap.servers", await brokers.AddressAsync(BrokerKind.Apache))]);
        await CreateTopicAsync(options);
        Assert.Contains("has no certificate", await RefusalAsync(options with { Tls = options.Tls with { CertificateLocation = null, KeyLocation = null } }));
        Assert.Contains("set security.protocol to SSL", await RefusalAsync(new() { BootstrapServers = options.BootstrapServers }));
    }

    private async Task CreateTopicAsync(AdminOptions options)
    {
        await using var admin = new AdminClient(options);
        (await admin.CreateTopicsAsync([new(_topic, 1, 1)])).EnsureSuccess();
    }

    private async Task<string> RefusalAsync(AdminOptions options) => (await Assert.ThrowsAsync<KafkaAuthenticationException>(() => CreateTopicAsync(options))).Message;
}
