using Barnabas.Network.Serving;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Quotas;

/// <summary>Counts one request towards its client's quotas, from its arrival to its response. Owned by the request.</summary>
internal sealed class MeteredRequest(ClientQuotas quotas, ConnectionContext connection, TimeProvider time)
{
    private long _arrivedAt;
    private int _bytes;
    private long _busyTicks;
    private bool _isExempt;

    public Quota? ProduceQuota { get; init; }

    public Quota? FetchQuota { get; init; }

    public Quota? TimeQuota { get; init; }

    /// <summary>The most bytes of records in the response to a fetch.</summary>
    public int MaxFetchBytes => FetchQuota is { } quota && !_isExempt ? quotas.BurstOf(quota) : int.MaxValue;

    /// <summary>How long a consumer stays above its quota; until then it gets no records, on any of its connections.</summary>
    public int FetchDelayMs => FetchQuota is { } quota && !_isExempt ? quotas.RecordFetched(quota, 0) : 0;

    /// <summary>For how long a producer was paused, which a request without a response cannot tell it.</summary>
    public int DelayAtArrivalMs { get; private set; }

    /// <summary>For requests from other brokers and from an administrator's restore, once they are authorized.</summary>
    public void Exempt() => _isExempt = true;

    /// <summary>The bytes a second that this client may produce; null if there is no limit.</summary>
    public double? ProduceLimitOf(string? clientId) => _isExempt ? null : quotas.ProduceLimitOf(connection, clientId);

    public void OnArrived(int bytes)
    {
        _arrivedAt = time.GetTimestamp();
        _bytes = bytes;
    }

    /// <summary>
    /// The handler has responded or started waiting. Waiting costs no thread, so it does not count. A producer is paused now and not
    /// with the response, because its next requests would be read while this one waits for replicas.
    /// </summary>
    public void OnHandled()
    {
        CountSince(_arrivedAt);
        if (ProduceQuota is { } quota && !_isExempt && (DelayAtArrivalMs = quotas.RecordProduced(quota, _bytes)) > 0)
        {
            quotas.Pause(connection, DelayAtArrivalMs);
        }
    }

    /// <summary>Wraps work for another thread, so that its time is counted too.</summary>
    public Func<T> Timed<T>(Func<T> work) => () =>
    {
        long began = time.GetTimestamp();
        try
        {
            return work();
        }
        finally
        {
            CountSince(began);
        }
    };

    /// <summary>Puts the longest delay of all quotas into the response, and pauses the connection for it.</summary>
    public void OnAnswered(IResponse response)
    {
        if (_isExempt)
        {
            return;
        }

        var throttled = response as IThrottleable;
        int delayMs = throttled?.ThrottleTimeMs ?? 0;
        if (FetchQuota is { } ofBytes)
        {
            delayMs = Math.Max(delayMs, quotas.RecordFetched(ofBytes, BytesOf(response)));
        }

        if (TimeQuota is { } ofTime)
        {
            delayMs = Math.Max(delayMs, quotas.RecordTime(ofTime, TimeSpan.FromTicks(Volatile.Read(ref _busyTicks))));
        }

        if (delayMs > 0)
        {
            quotas.Pause(connection, delayMs);
        }

        throttled?.ThrottleTimeMs = Math.Max(delayMs, DelayAtArrivalMs);
    }

    /// <summary>The bytes of the records in a response.</summary>
    public static long BytesOf(IResponse response) => response switch
    {
        FetchResponse fetched => fetched.Responses.Sum(static topic => topic.Partitions.Sum(static partition => (long)Math.Max(partition.Records.Length, 0))),
        ShareFetchResponse shared => shared.Responses.Sum(static topic => topic.Partitions.Sum(static partition => (long)partition.Records.Length)),
        _ => 0,
    };

    private void CountSince(long began) => Interlocked.Add(ref _busyTicks, time.GetElapsedTime(began).Ticks);
}
