using Barnabas.Tools.Tests.Embedding;
using Barnabas.Tools.Tests.Running;
using static Barnabas.Tools.Tests.Verifying.VerifiableEvents;

namespace Barnabas.Tools.Tests.Verifying;

[Collection(SharedCluster.Name)]
public sealed class VerifiableToolTests(ToolsCluster cluster)
{
    [Fact]
    public async Task Events_are_told_as_apaches_tools_tell_them()
    {
        await cluster.CreateTopicAsync("verified-by-ours");
        if (Recording.IsOn)
        {
            await cluster.CreateTopicAsync("verified-by-them");
        }

        await Comparison.SameAsync(cluster, "verifiable-producer", "verifiable-producer", "--topic verified-by-{by} --max-messages 3 --value-prefix 7 --repeating-keys 2", shape: Shape.OfEvents);
        await Comparison.SameAsync(cluster, "verifiable-producer-no-keys", "verifiable-producer", "--topic verified-by-{by} --max-messages 1 --throughput 10 --acks 1", shape: Shape.OfEvents);
        await Comparison.SameAsync(cluster, "verifiable-consumer", "verifiable-consumer", "--topic verified-by-{by} --group-id verified-by-{by} --max-messages 3 --verbose", shape: Shape.OfEvents);
        await Comparison.SameAsync(
            cluster, "verifiable-consumer-auto-commit", "verifiable-consumer", "--topic verified-by-{by} --group-id verified2-by-{by} --group-protocol consumer --max-messages 4 --enable-autocommit", shape: Shape.OfEvents);
    }

    [Fact]
    public async Task A_record_that_fails_is_told_with_its_reason()
    {
        string file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, "max.request.size=10");
        var result = (await OurTool.RunAsync("verifiable-producer", $"--bootstrap-server {cluster.BootstrapServers} --topic orders --max-messages 2 --command-config {file}")).Succeeded();
        var events = Events(result);
        Assert.Equal(["startup_complete", "producer_send_error", "producer_send_error", "shutdown_complete", "tool_data"], events.Select(NameOf));
        Assert.Equal(["timestamp", "name", "topic", "key", "value", "exception", "message"], events[1].EnumerateObject().Select(static property => property.Name));
        Assert.Equal("MESSAGE_TOO_LARGE", events[1].GetProperty("exception").GetString());
        Assert.Equal(0, events[^1].GetProperty("acked").GetInt32());
        File.Delete(file);
    }

    [Theory]
    [InlineData("verifiable-producer", "", "--topic is missing")]
    [InlineData("verifiable-producer", "--topic t --repeating-keys 0", "--repeating-keys should be greater than zero")]
    [InlineData("verifiable-producer", "--topic t --throughput 0", "--throughput is 0")]
    [InlineData("verifiable-consumer", "--topic t", "--group-id is missing")]
    [InlineData("verifiable-consumer", "--topic t --group-id g --group-protocol mine", "it is classic or consumer")]
    [InlineData("verifiable-consumer", "--topic t --group-id g --group-protocol consumer --session-timeout 1", "--session-timeout cannot be used with the consumer protocol")]
    [InlineData("verifiable-consumer", "--topic t --group-id g --assignment-strategy com.example.Mine", "partition.assignment.strategy")]
    public async Task A_wrong_flag_gets_a_sentence_and_exit_code_1(string tool, string arguments, string sentence) =>
        Assert.Contains(sentence, (await OurTool.RunAsync(tool, $"--bootstrap-server {cluster.BootstrapServers} {arguments}")).Failed().Error);
}
