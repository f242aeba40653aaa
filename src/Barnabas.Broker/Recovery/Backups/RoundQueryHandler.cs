using System.Text.Json;
using Barnabas.Broker.Requests;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;
using Barnabas.Threading;

namespace Barnabas.Broker.Backups;

/// <summary>Answers DescribeCluster requests that carry a <see cref="RoundQuery"/>, and passes on the others. Thread-safe.</summary>
internal sealed class RoundQueryHandler(IApiHandler describeCluster, string listenerName, RoundMember member, Threads threads) : IApiHandler
{
    public ApiKey Key => describeCluster.Key;

    public short LowestVersion => describeCluster.LowestVersion;

    public short HighestVersion => describeCluster.HighestVersion;

    public ValueTask<IResponse?> HandleAsync(RequestContext context, ReadOnlyMemory<byte> body)
    {
        var request = RequestBody.Decode<DescribeClusterRequest>(body, context.ApiVersion, context.Memory);
        return RoundField.In(request.UnknownTaggedFields) is { } query ? AnswerAsync(context, query) : describeCluster.HandleAsync(context, body);
    }

    private static DescribeClusterResponse ResponseOf(RoundReply reply) =>
        new() { UnknownTaggedFields = RoundField.Of(reply, BackupJson.Default.RoundReply) };

    private async ValueTask<IResponse?> AnswerAsync(RequestContext context, byte[] json)
    {
        if (context.Connection.ListenerName != listenerName || !context.May(Right.ClusterAction))
        {
            return ResponseOf(new RoundReply { Error = "Brokers need CLUSTER_ACTION, and must use the inter-broker listener." });
        }

        context.Quotas?.Exempt();
        context.ReleaseBody();
        await threads.Yield().ConfigureAwait(false);
        try
        {
            RoundQuery query = JsonSerializer.Deserialize(json, BackupJson.Default.RoundQuery) ?? throw new JsonException("It is null.");
            return ResponseOf(await member.AnswerAsync(query).ConfigureAwait(false));
        }
        catch (JsonException failure)
        {
            return ResponseOf(new RoundReply { Error = $"The query is malformed. {failure.Message}" });
        }
    }
}
