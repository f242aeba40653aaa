using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Administration.Calls;

/// <summary>The progress of each key in a call. Owned by the call.</summary>
internal sealed class CallState<TKey, TValue>
    where TKey : notnull
{
    private readonly Dictionary<TKey, Outcome<TValue>> _outcomes = [];

    /// <summary>The last failure of each key that will be retried.</summary>
    private readonly Dictionary<TKey, KafkaException> _failures = [];

    public CallState(IEnumerable<TKey> keys) => Pending = [.. keys];

    public HashSet<TKey> Pending { get; }

    /// <summary>Why a pending key has failed, other than by a quota; null if none has.</summary>
    public KafkaException? WaitReason =>
        Pending.Select(_failures.GetValueOrDefault).FirstOrDefault(static failure => failure is { Code: not ErrorCode.ThrottlingQuotaExceeded });

    public Outcome<TValue> OutcomeOf(TKey key) => _outcomes[key];

    public void Note(KeyedCall<TKey, TValue> call, TKey key, Outcome<TValue> outcome)
    {
        if (outcome.Error is { } error && IsTriedAgain(call, error))
        {
            _failures[key] = error;
            call.Placement.Forget(key, error.Code);
            return;
        }

        _outcomes[key] = outcome;
        Pending.Remove(key);
    }

    /// <summary>Stops retrying and makes the last failures final.</summary>
    public void GiveUp()
    {
        foreach (TKey key in Pending)
        {
            _outcomes[key] = new(_failures[key]);
        }

        Pending.Clear();
    }

    /// <param name="call">The call that took too long.</param>
    /// <param name="timeout">Its timeout.</param>
    /// <param name="trouble">Why no broker could be reached, if that was the cause.</param>
    public void TimeOut(string call, TimeSpan timeout, string? trouble)
    {
        foreach (TKey key in Pending)
        {
            KafkaException? last = _failures.GetValueOrDefault(key);
            string? reason = last?.Message ?? trouble;
            _outcomes[key] = new(new KafkaTimeoutException($"{call} took longer than {timeout.TotalMilliseconds} ms{(reason is null ? "" : $"; last: {reason}")}", last));
        }

        Pending.Clear();
    }

    private static bool IsTriedAgain(KeyedCall<TKey, TValue> call, KafkaException error) =>
        error.Code == ErrorCode.NetworkException || call.Placement.IsRetriable(error.Code) || call.AlsoRetries(error.Code);
}
