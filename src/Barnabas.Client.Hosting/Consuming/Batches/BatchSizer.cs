namespace Barnabas.Client.Hosting.Consuming.Batches;

/// <summary>
/// Chooses how many records a handler gets at a time, so that a batch can be committed in time. It starts with one record, because the handler's speed is
/// unknown. Pure.
/// </summary>
/// <param name="largest"><c>max.poll.records</c></param>
/// <param name="limit">The time after which a batch cannot be committed any more.</param>
internal sealed class BatchSizer(int largest, TimeSpan limit)
{
    private const int Growth = 10;

    /// <summary>A third of the host's default shutdown timeout.</summary>
    public static readonly TimeSpan Target = TimeSpan.FromSeconds(10);

    /// <summary>The limits of a batch beyond <c>max.poll.records</c>, which keep its output prompt and its memory small.</summary>
    private const int MaxExtendedRecords = 10_000, MaxExtendedBytes = 4 << 20;

    private static readonly TimeSpan ExtendedTime = TimeSpan.FromMilliseconds(100);

    private TimeSpan _timeOfOne;

    public int Size { get; private set; } = 1;

    /// <param name="count">The batch's records.</param>
    /// <param name="elapsed">The handler's time.</param>
    /// <param name="bytes">The size of the records, if a fast handler may get more than <c>max.poll.records</c>.</param>
    public void OnHandled(int count, TimeSpan elapsed, long? bytes = null)
    {
        _timeOfOne = count == 1 ? elapsed : _timeOfOne;
        // A handler whose time does not depend on the number of records, such as a bulk load, gains nothing from small batches.
        double budget = Math.Min(limit.Ticks / 2, Math.Max(Target.Ticks, 2.5 * _timeOfOne.Ticks));
        double fitting = count * budget / Math.Max(1, elapsed.Ticks);
        double most = bytes is { } size ? Math.Max(largest, ExtendedSize(count, elapsed, size)) : largest;
        Size = (int)Math.Clamp(elapsed.Ticks > budget ? fitting : Math.Max(Size, Math.Min(fitting, (double)count * Growth)), 1, most);
    }

    /// <summary>A batch was cancelled for taking too long, so the handler's speed is unknown again.</summary>
    public void Restart() => Size = 1;

    private static double ExtendedSize(int count, TimeSpan elapsed, long bytes) => Math.Min(
        MaxExtendedRecords, count * Math.Min((double)ExtendedTime.Ticks / Math.Max(1, elapsed.Ticks), (double)MaxExtendedBytes / Math.Max(1, bytes)));
}
