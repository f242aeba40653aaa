using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Testing;

namespace Barnabas.Broker.Tests.Groups;

/// <summary>How long a group that is away keeps its offsets.</summary>
public sealed class OffsetRetentionTests
{
    private const long Day = TimeSpan.MillisecondsPerDay;

    private static readonly string[] Topics = ["brief", "default", "month", "forever", "table"];

    [Theory]
    [InlineData(8, "", "default month forever table")]
    [InlineData(36, "", "month forever table")]
    [InlineData(364, "", "forever table")]
    [InlineData(366, "", "")]
    [InlineData(8, "10080", "")]
    public async Task Offsets_outlast_the_records_for_up_to_a_year_unless_a_time_is_set(int days, string minutes, string kept)
    {
        var settings = new Dictionary<string, string> { ["log.retention.ms"] = "", ["offsets.retention.check.interval.ms"] = "20" };
        if (minutes.Length > 0)
        {
            settings["offsets.retention.minutes"] = minutes;
        }

        await using var kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { InMemoryDisk = true, Configuration = settings });
        await kafka.CreateTopicAsync("brief", 1, ("retention.ms", "1000"), ("segment.ms", "1000"));
        await kafka.CreateTopicAsync("default");
        await kafka.CreateTopicAsync("month", 1, ("retention.ms", $"{30 * Day}"));
        await kafka.CreateTopicAsync("forever", 1, ("retention.ms", "-1"));
        await kafka.CreateTopicAsync("table", 1, ("cleanup.policy", "compact"));
        var offsets = Topics.ToDictionary(static topic => new TopicPartition(topic, 0), static _ => new OffsetAndMetadata(0));
        (await kafka.Admin.AlterConsumerGroupOffsetsAsync("away", offsets)).EnsureSuccess();

        await kafka.StopAsync();
        kafka.Time.Advance(TimeSpan.FromDays(days));
        await kafka.StartAgainAsync();

        // One batch removes all that have expired.
        string[] left = Topics;
        await Wait.UntilAsync(async () =>
        {
            var found = await kafka.Admin.ListConsumerGroupOffsetsAsync("away", offsets.Keys);
            left = [.. Topics.Where(topic => found[new TopicPartition(topic, 0)].Value is not null)];
            return left.Length < Topics.Length;
        });
        Assert.Equal(kept, string.Join(' ', left));
    }
}
