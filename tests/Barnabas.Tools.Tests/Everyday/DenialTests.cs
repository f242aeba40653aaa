using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Consuming;
using Barnabas.Network.Serving;
using Barnabas.Testing;
using Barnabas.Tools.Tests.Running;
using Microsoft.Extensions.Logging;

namespace Barnabas.Tools.Tests.Everyday;

public sealed class DenialTests
{
    [Fact]
    [Slow]
    public async Task Commands_that_succeed_with_ordinary_rights_leave_no_denial_in_the_log()
    {
        var log = new LogLines { Lowest = LogLevel.Information };
        TestUser writer = new TestUser("writer").Writes("orders").May(AclOperation.Describe, AclResourceType.Group, "billing");
        await using var kafka = await KafkaCluster.StartAsync(
            new KafkaClusterOptions { SecurityProtocol = SecurityProtocol.SaslPlaintext, Users = [writer], Logging = log });
        await kafka.CreateTopicAsync("orders", 2);
        await using var producer = kafka.CreateProducer<string, string>();
        await producer.SendAsync(new("orders", 0, null, "key", "value"));
        var offsets = new Dictionary<TopicPartition, OffsetAndMetadata> { [new TopicPartition("orders", 0)] = new(0) };
        (await kafka.Admin.AlterConsumerGroupOffsetsAsync("billing", offsets)).EnsureSuccess();
        using var directory = new TemporaryDirectory();
        string file = directory.Combine("writer");
        File.WriteAllLines(file, kafka.ClientProperties("writer").Select(static pair => $"{pair.Key}={pair.Value}"));

        Assert.Contains("need the permission Read", await NotesAsync("produce", "orders -k a", "value"));
        await NotesAsync("produce", "orders --input json", """{"value":"text"}""");
        Assert.Contains("need the permission Read", await NotesAsync("groups", "list"));
        Assert.Contains("need the permission Read", await NotesAsync("groups", "describe billing"));
        Assert.Empty(Denials());

        (await RunAsync("consume", "orders --until end")).Failed();
        Assert.NotEmpty(Denials());

        List<string> Denials() => log.Texts.FindAll(static line => line.Contains("Denied") && line.Contains("writer"));

        async Task<string> NotesAsync(string tool, string words, string input = "") => (await RunAsync(tool, words, input)).Succeeded().Error;

        Task<ToolResult> RunAsync(string tool, string words, string input = "") =>
            OurTool.RunAsync(tool, $"{words} --bootstrap-server {kafka.BootstrapServers} --command-config {file}", input);
    }
}
