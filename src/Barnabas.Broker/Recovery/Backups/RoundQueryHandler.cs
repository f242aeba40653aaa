using System.Text.Json;
using Barnabas.Broker.Requests;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;
using Barnabas.Threading;

namespace Barnabas.Broker.Backups;

/// <summary>Answers a <see cref="RoundQuery"/>. Thread-safe.</summary>
internal sealed class RoundQueryHandler(RoundMember member, Threads threads) : BrokerQuery(ExtensionTags.BackupRound)
{
    public override IResponse Refuse(string reason) => ResponseOf(new RoundReply { Error = $"The query was refused: {reason}." });

    public override async ValueTask<IResponse?> AnswerAsync(RequestContext context, DescribeClusterRequest request)
    {
        byte[] json = RoundField.In(request.UnknownTaggedFields)!;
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

    private static DescribeClusterResponse ResponseOf(RoundReply reply) =>
        new() { UnknownTaggedFields = RoundField.Of(reply, BackupJson.Default.RoundReply) };
}
