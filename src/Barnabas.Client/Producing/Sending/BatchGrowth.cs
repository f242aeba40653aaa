namespace Barnabas.Client.Producing.Sending;

/// <summary>
/// How large the batches of one topic may grow under a backlog, in uncompressed bytes. The producer knows neither the topic's
/// <c>max.message.bytes</c> nor the speed of the network, so the limit rises step by step while the brokers accept batches
/// promptly. Pure logic without I/O; owned by the sender's machine.
/// </summary>
internal sealed class BatchGrowth
{
    /// <summary>Below a broker's default <c>max.message.bytes</c>, even if a codec enlarges the records.</summary>
    public const int MaxBytes = 896 * 1024;

    /// <summary>A batch frees its memory all at once, so it must be a small part of <c>buffer.memory</c>.</summary>
    public const int BatchesInBuffer = 16;

    /// <summary>
    /// A response is prompt within this fraction of <c>request.timeout.ms</c>. A batch that is one step larger then takes at
    /// most half of the timeout, even behind four others.
    /// </summary>
    public const int PromptDivisor = 16;

    private const int Step = 4;

    private int _accepted;
    private int _ceiling = MaxBytes;

    /// <param name="replacedBatches">How many batches in flight the grown one replaces.</param>
    public int LimitBytes(int replacedBatches) => (int)Math.Min(_ceiling, (double)Step * _accepted * replacedBatches);

    /// <summary>Whether the topic has accepted a batch of about this size.</summary>
    public bool IsProven(int bytes) => bytes - (bytes / 8) <= _accepted;

    public void OnAccepted(int bytes) => _accepted = Math.Max(_accepted, bytes);

    /// <summary>Lowers the limit after a batch whose response was late or lost.</summary>
    public void OnSlow(int bytes) => _accepted = Math.Min(_accepted, bytes / (2 * Step));

    /// <summary>Lowers the limit for good.</summary>
    public void OnTooLarge(int bytes)
    {
        _ceiling = Math.Min(_ceiling, bytes / 2);

        // The topic's limit may have been lowered, so earlier batches prove nothing.
        _accepted = 0;
    }
}
