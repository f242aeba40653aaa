using Barnabas.Client.Errors;

namespace Barnabas.Client.Producing;

/// <summary>
/// Remembers that a record without a callback failed after its <c>Send</c> had returned.
/// The flushes in progress throw that failure, or else the next flush or the closing does. Thread-safe.
/// </summary>
internal sealed class UnnoticedFailures
{
    private readonly Lock _gate = new();
    private KafkaException? _failure;
    private long _count;
    private long _noticed;

    /// <summary>A flush reads this at its start, so that a concurrent flush cannot take a failure away from it.</summary>
    public long Noticed => Interlocked.Read(ref _noticed);

    public void Add(KafkaException failure)
    {
        lock (_gate)
        {
            if (_count++ == _noticed)
            {
                _failure = failure;
            }
        }
    }

    /// <param name="noticed">The value of <see cref="Noticed"/> when the caller began.</param>
    public void ThrowIfAnySince(long noticed)
    {
        lock (_gate)
        {
            if (_count > noticed)
            {
                Interlocked.Exchange(ref _noticed, _count);
                throw _failure!;
            }
        }
    }
}
