using System.Text;
using Barnabas.Broker.Groups;
using Barnabas.Broker.Requests;
using Barnabas.Coordination.Transactions;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Patterns;

namespace Barnabas.Broker.Transactions;

/// <summary>
/// ListTransactions: the transactions that this broker coordinates, by state and producer id; v1 adds a minimum duration, v2 a pattern for the transactional
/// id. Thread-safe.
/// </summary>
internal sealed class ListTransactionsHandler(TransactionCoordinator coordinator, TimeProvider time) : GroupApiHandler<ListTransactionsRequest, ListTransactionsResponse>
{
    /// <summary>Transactional ids that the client may not describe are left out.</summary>
    private protected override ListTransactionsResponse? Authorize(RequestContext context, ListTransactionsRequest request) => null;

    protected override async Task<ListTransactionsResponse> AnswerAsync(RequestContext context, ListTransactionsRequest request)
    {
        TopicPattern? pattern = null;
        // The matcher cannot distinguish non-ASCII characters, so a pattern that contains one would silently miss ids.
        if (request.TransactionalIdPattern is { Length: > 0 } text && !(Ascii.IsValid(text) && TopicPattern.TryParse(text, out pattern, out _)))
        {
            return new() { ErrorCode = ErrorCode.InvalidRegularExpression };
        }

        var response = new ListTransactionsResponse { UnknownStateFilters = request.StateFilters.FindAll(IsUnknown) };
        var states = request.StateFilters.Select(StateOf).OfType<TransactionStatus>().ToHashSet();
        long now = time.GetUtcNow().ToUnixTimeMilliseconds();
        if (request.StateFilters.Count > 0 && states.Count == 0)
        {
            return response;
        }

        var list = TransactionCoordinator.Copying<ListTransactionsResponse>(context.Memory, TransactionSizes.OfList, (shard, decision, reply) => decision.Reply(reply, new()
        {
            TransactionStates = [.. shard.Transactions.Where(IsAsked).Select(static transaction => new ListTransactionsResponse.TransactionStateData
            {
                TransactionalId = transaction.Id,
                ProducerId = transaction.ProducerId,
                TransactionState = transaction.Status.ToString(),
            })],
        }));
        var answers = await coordinator.AskAllAsync(context, list).ConfigureAwait(false);
        foreach (var answer in answers)
        {
            if (answer.Response is null)
            {
                return new() { ErrorCode = answer.Error };
            }

            response.TransactionStates.AddRange(answer.Response.TransactionStates.Where(state => context.Has(Right.DescribeTransactionalId, state.TransactionalId)));
        }

        // Not on the shards' loops, where a costly pattern would hold up every transaction.
        if ((pattern is null ? response.TransactionStates : pattern.Filter(response.TransactionStates, static state => state.TransactionalId)) is not { } matching)
        {
            return new() { ErrorCode = ErrorCode.InvalidRegularExpression };
        }

        response.TransactionStates = matching;
        return response;

        bool IsAsked(Transaction transaction) =>
            (states.Count == 0 || states.Contains(transaction.Status))
            && (request.ProducerIdFilters.Count == 0 || request.ProducerIdFilters.Contains(transaction.ProducerId))
            && (request.DurationFilter < 0 || (transaction.StartedMs >= 0 && now - transaction.StartedMs > request.DurationFilter));
    }

    /// <summary>Kafka has two more states, which it keeps in memory for a moment and never lists.</summary>
    private static bool IsUnknown(string state) => StateOf(state) is null && state is not ("Dead" or "PrepareEpochFence");

    private static TransactionStatus? StateOf(string name) =>
        Enum.TryParse<TransactionStatus>(name, out var state) && Enum.GetName(state) == name ? state : null;
}
