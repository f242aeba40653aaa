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

    private TimeSpan _timeOfOne;

    public int Size { get; private set; } = 1;

    public void OnHandled(int count, TimeSpan elapsed)
    {
        _timeOfOne = count == 1 ? elapsed : _timeOfOne;
        // A handler whose time does not depend on the number of records, such as a bulk load, gains nothing from small batches.
        double budget = Math.Min(limit.Ticks / 2, Math.Max(Target.Ticks, 2.5 * _timeOfOne.Ticks));
        double fitting = count * budget / Math.Max(1, elapsed.Ticks);
        Size = (int)Math.Clamp(elapsed.Ticks > budget ? fitting : Math.Max(Size, Math.Min(fitting, (double)count * Growth)), 1, largest);
    }

    /// <summary>A batch was cancelled for taking too long, so the handler's speed is unknown again.</summary>
    public void Restart() => Size = 1;
}
