using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Health;

namespace Barnabas.Client.Hosting.Consuming.Handling;

/// <summary>A record on its way to a handler.</summary>
internal sealed class Delivery(ConsumerRecord<byte[]?, byte[]?> record, CancellationToken leaving, CancellationToken cancellation)
{
    private volatile Trouble? _retrying;

    public ConsumerRecord<byte[]?, byte[]?> Record => record;

    /// <summary>Cancelled when the partition is about to be given up: further retries are left to its next owner.</summary>
    public CancellationToken Leaving => leaving;

    /// <summary>The handler's token.</summary>
    public CancellationToken Cancellation => cancellation;

    /// <summary>The number of failed attempts in place.</summary>
    public int Failures { get; set; }

    /// <summary>The last failure, once the record is being retried in place. Thread-safe.</summary>
    public Trouble? Retrying { get => _retrying; set => _retrying = value; }
}
