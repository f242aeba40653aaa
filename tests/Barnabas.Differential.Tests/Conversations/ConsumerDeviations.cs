namespace Barnabas.Differential.Tests.Conversations;

/// <summary>Conversations in which we differ from Apache Kafka 4.3 on purpose, each with a pattern for the differences.</summary>
internal static class ConsumerDeviations
{
    private const int Newest = Conversation.HighestLevel;

    public static (Conversation Conversation, string Differences)[] All { get; } =
    [
        // Kafka 4.3 keeps the assignment of the old assignor (KAFKA-20434).
        (new("Another assignor begins an epoch", async stage =>
        {
            var (topic, _) = await stage.NewCoordinatedTopicAsync(1);
            ConsumerActor a = await stage.EnterConsumerAsync("A");
            await a.JoinAsync(topic);
            var other = a.BeatRequest();
            other.ServerAssignor = "uniform";
            await a.SendAsync(other);
            await a.DescribeAsync();
        }, Newest, Newest), "Epoch: 2 / 3$"),

        // Kafka answers UNRELEASED_INSTANCE_ID, which is fatal to a client that has merely missed a response.
        (new("A static consumer repeats its join", async stage =>
        {
            var (topic, _) = await stage.NewCoordinatedTopicAsync(2);
            ConsumerActor a = await stage.EnterConsumerAsync("A", "one");
            await a.JoinAsync(topic);
            await a.JoinAsync(topic);
            await a.DescribeAsync();
        }, Newest, Newest), @"^2\. A: ConsumerGroupHeartbeat"),
    ];
}
