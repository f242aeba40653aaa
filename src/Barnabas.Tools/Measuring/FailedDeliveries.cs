using Barnabas.Client.Errors;

namespace Barnabas.Tools.Measuring;

/// <summary>Reports each reason for failed deliveries once, and the number of failures at the end. Thread-safe.</summary>
internal sealed class FailedDeliveries(TextWriter error)
{
    private readonly Lock _gate = new();
    private readonly HashSet<string> _told = new(StringComparer.Ordinal);

    public long Count { get; private set; }

    /// <summary>Whether a broker has rejected the login, after which no record can be delivered.</summary>
    public bool IsLockedOut { get; private set; }

    public void Report(KafkaException reason)
    {
        lock (_gate)
        {
            Count++;
            IsLockedOut |= reason is KafkaAuthenticationException;
            if (_told.Add(reason.Message))
            {
                error.WriteLine($"ERROR A record was not delivered: {reason.Message}");
            }
        }
    }

    public void SumUp()
    {
        lock (_gate)
        {
            if (Count > 0)
            {
                error.WriteLine($"{Count} records were not delivered, and are not counted above.");
            }
        }
    }
}
