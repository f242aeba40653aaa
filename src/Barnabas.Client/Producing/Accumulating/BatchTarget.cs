namespace Barnabas.Client.Producing.Accumulating;

/// <summary>
/// The number of uncompressed bytes at which a batch of a topic is full. <c>batch.size</c> applies to the bytes on the wire, so if a topic's records compress
/// well, more of them fit into a batch. Updated by one thread, read by any.
/// </summary>
internal sealed class BatchTarget(int batchSize)
{
    /// <summary>
    /// The limit for one batch: well below a broker's default <c>max.message.bytes</c>, in case the next records do not compress at all.
    /// </summary>
    private const int MaxExpectedBytes = 512 * 1024;

    /// <summary>A margin for errors in the estimated compression ratio, so that few batches exceed <c>batch.size</c>.</summary>
    private const double Margin = 1.05;

    /// <summary>
    /// How far a batch that compressed better than expected moves the estimate. If it compressed worse, the estimate follows immediately.
    /// </summary>
    private const double Step = 0.25;

    private double _ratio = 1;
    private volatile int _more;

    public int Bytes => batchSize + _more;

    /// <summary>
    /// Updates the estimate from a batch that was compressed from <paramref name="recordBytes"/> to <paramref name="encodedBytes"/>. A batch may take up to
    /// <paramref name="maxBytes"/> of memory.
    /// </summary>
    public void Learn(int recordBytes, int encodedBytes, long maxBytes)
    {
        double seen = Math.Min(1, (double)encodedBytes / recordBytes);
        _ratio = seen > _ratio ? seen : _ratio + (Step * (seen - _ratio));
        _more = (int)Math.Clamp((batchSize / (_ratio * Margin)) - batchSize, 0, Math.Max(0, Math.Min(MaxExpectedBytes, maxBytes) - batchSize));
    }
}
