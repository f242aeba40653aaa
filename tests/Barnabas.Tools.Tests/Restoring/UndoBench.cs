using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;
using Barnabas.Testing.Fakes;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Restoring;

/// <summary>The steps that the tests of <c>barnabas undo</c> share. The topic is orders, and the group is billing.</summary>
internal static class UndoBench
{
    public static readonly TopicPartition Orders = new("orders", 0);

    public static Task<ToolResult> UndoAsync(this LostCluster site, string flags = "--yes", string topic = "orders") =>
        UndoPageTests.RunAsync(site, $"undo {topic} --config config/server.properties {flags}");

    /// <summary>A new producer knows no deleted topic.</summary>
    public static async Task WriteAsync(this LostCluster site, TopicPartition to, params string[] keys)
    {
        await using var producer = site.Kafka.CreateProducer<string, string>();
        await LostCluster.SendAsync(producer, to, keys);
    }

    /// <summary>A controller that ignores the condition, as Apache Kafka does, finds that the topic exists.</summary>
    public static void ImitateOtherController(this LostCluster site) => site.Kafka.Replies.On<CreateTopicsRequest>(static request =>
        request.Topics is [var topic] && ExtensionField.Has(ExtensionTags.TopicCondition, topic.UnknownTaggedFields)
            ? FakeReply.Answer(new CreateTopicsResponse { Topics = [new() { Name = topic.Name, ErrorCode = ErrorCode.TopicAlreadyExists }] })
            : FakeReply.Default);

    public static async Task DeleteOrdersAsync(this LostCluster site)
    {
        await site.NextPointAsync();
        (await site.Kafka.Admin.DeleteTopicsAsync([Orders.Topic])).EnsureSuccess();
        await site.UntilGoneAsync(Orders.Topic);
    }

    public static Task UntilGoneAsync(this LostCluster site, string topic) =>
        Poll.UntilAsync("the deletion", LostCluster.Bound, () => site.Kafka.Broker.Image.Topics.Find(topic) is null);

    public static async Task DeleteRecordsAsync(this LostCluster site, long before) =>
        (await site.Kafka.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [Orders] = before })).EnsureSuccess();

    public static async Task SetAsync(this LostCluster site, string key, string value)
    {
        (await UndoPageTests.RunAsync(site, $"topics set orders {key}={value} --yes")).Succeeded();
        await site.UntilSetAsync(key, value);
    }

    public static Task UntilSetAsync(this LostCluster site, string key, string? value) => Poll.UntilAsync(
        $"{key}={value}", LostCluster.Bound, () => site.Kafka.Broker.Image.Configurations.OfTopic(Orders.Topic).GetValueOrDefault(key) == value);

    public static async Task CommitAsync(this LostCluster site, long offset, string group = "billing")
    {
        Dictionary<TopicPartition, OffsetAndMetadata> offsets = new() { [Orders] = new OffsetAndMetadata(offset) };
        (await site.Kafka.Admin.AlterConsumerGroupOffsetsAsync(group, offsets)).EnsureSuccess();
    }

    public static async Task<long?> CommittedAsync(this LostCluster site, string group = "billing") =>
        (await site.Kafka.Admin.ListConsumerGroupOffsetsAsync(group, [Orders]))[Orders].Value?.Offset;
}
