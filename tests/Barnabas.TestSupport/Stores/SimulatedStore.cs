using System.Globalization;
using Barnabas.Storage.Tiering.Stores;
using Barnabas.Threading;

namespace Barnabas.Tests;

internal enum StoreCall
{
    Put,
    TryPut,
    Get,
    Read,
    List,
    Delete,
}

/// <summary>What a <see cref="SimulatedStore"/> does with one call.</summary>
internal enum StoreOutcome
{
    Succeed,

    /// <summary>Fails without any effect.</summary>
    Fail,

    /// <summary>Takes effect, and then fails as if the response was lost.</summary>
    FailAfterEffect,

    /// <summary>Waits for <see cref="SimulatedStore.Resume"/> and then succeeds. If it is cancelled first, it has no effect.</summary>
    Stall,

    /// <summary>Like <see cref="Stall"/>, but ignores its cancellation, as a share that hangs does.</summary>
    Hang,

    /// <summary>Takes effect at once, and responds only after <see cref="SimulatedStore.Resume"/>.</summary>
    StallAfterEffect,

    /// <summary>Fails at once. A write takes effect all the same, within <see cref="SimulatedStore.MaxLateness"/>.</summary>
    ApplyLate,
}

/// <summary>
/// An object store in memory that misbehaves on demand. It is deterministic if its threads and its clock are. It has no deadlines:
/// wrap it in a <see cref="TimedStore"/>. Several brokers may share it, so disposing of it does nothing. Thread-safe.
/// </summary>
internal sealed class SimulatedStore(Threads threads, TimeProvider time, int seed = 0) : IObjectStore
{
    private static readonly StoreOutcome[] Faults =
        [StoreOutcome.Fail, StoreOutcome.FailAfterEffect, StoreOutcome.Stall, StoreOutcome.StallAfterEffect, StoreOutcome.ApplyLate];

    private readonly Lock _lock = new();
    private readonly Random _random = new(seed);
    private readonly SortedDictionary<string, Entry> _objects = new(StringComparer.Ordinal);
    private readonly List<Completion> _stalled = [];
    private readonly List<Action> _late = [];
    private readonly int[] _calls = new int[Enum.GetValues<StoreCall>().Length];
    private long _versions;

    public SimulatedStore()
        : this(Threads.System, TimeProvider.System)
    {
    }

    public string Location => "simulated://store";

    /// <summary>Decides on each call, given its key or prefix. It is also the place to watch calls.</summary>
    public Func<StoreCall, string, StoreOutcome> Outcome { get; set; } = static (_, _) => StoreOutcome.Succeed;

    /// <summary>The share of the calls that <see cref="Outcome"/> lets succeed which get a random fault instead.</summary>
    public double FaultRate { get; set; }

    /// <summary>What calls that fail report.</summary>
    public StoreFault Fault { get; set; } = StoreFault.Unavailable;

    /// <summary>Each call takes a random time up to this. With zero it needs no clock.</summary>
    public TimeSpan MaxLatency { get; set; }

    public TimeSpan MaxLateness { get; set; } = TimeSpan.FromSeconds(20);

    public int MaxPageSize { get; set; } = 3;

    /// <summary>The keys of all objects, sorted.</summary>
    public IReadOnlyList<string> Keys => Locked(() => _objects.Keys.ToArray());

    /// <summary>How many calls wait for <see cref="Resume"/>.</summary>
    public int Stalled => Locked(() => _stalled.Count);

    /// <summary>How many writes have failed and are still to take effect.</summary>
    public int Late => Locked(() => _late.Count);

    /// <summary>An object's bytes, without a call. Null means that it does not exist.</summary>
    public byte[]? this[string key]
    {
        get => Locked(() => _objects.GetValueOrDefault(key)?.Bytes);
        set => Locked(() => value is null ? _objects.Remove(key) : Store(key, value));
    }

    /// <summary>How many calls of a kind have begun.</summary>
    public int Count(StoreCall call) => Volatile.Read(ref _calls[(int)call]);

    /// <summary>Lets the calls that are stalled now go on.</summary>
    public void Resume()
    {
        lock (_lock)
        {
            _stalled.ForEach(static stalled => stalled.Complete());
            _stalled.Clear();
        }
    }

    /// <summary>Makes the late writes take effect now.</summary>
    public void ApplyLateWrites()
    {
        lock (_lock)
        {
            _late.ForEach(static apply => apply());
            _late.Clear();
        }
    }

    /// <summary>Ends all faults, and completes what they have left pending.</summary>
    public void Heal()
    {
        Outcome = static (_, _) => StoreOutcome.Succeed;
        FaultRate = 0;
        ApplyLateWrites();
        Resume();
    }

    public async Task PutAsync(string key, ObjectContent content, CancellationToken cancellation)
    {
        byte[] bytes = new byte[content.Length];
        await content.ReadAsync(0, bytes, cancellation).ConfigureAwait(false);
        await CallAsync(StoreCall.Put, key, () => Store(key, bytes), cancellation).ConfigureAwait(false);
    }

    public Task<bool> TryPutAsync(string key, ReadOnlyMemory<byte> content, string? expectedVersion, CancellationToken cancellation)
    {
        byte[] bytes = content.ToArray();
        return CallAsync(StoreCall.TryPut, key, () => _objects.GetValueOrDefault(key)?.Version == expectedVersion && Store(key, bytes), cancellation);
    }

    public Task<StoredObject?> GetAsync(string key, int maxBytes, CancellationToken cancellation) =>
        CallAsync(StoreCall.Get, key, () => Get(key, maxBytes), cancellation);

    public Task<int> ReadAsync(string key, long position, Memory<byte> destination, CancellationToken cancellation) =>
        CallAsync(StoreCall.Read, key, () => Read(key, position, destination.Span), cancellation);

    public Task<ObjectPage> ListAsync(string prefix, string? continuation, CancellationToken cancellation) =>
        CallAsync(StoreCall.List, prefix, () => List(prefix, continuation), cancellation);

    public Task DeleteAsync(string key, CancellationToken cancellation) => CallAsync(StoreCall.Delete, key, () => _objects.Remove(key), cancellation);

    public void Dispose()
    {
    }

    private T Locked<T>(Func<T> work)
    {
        lock (_lock)
        {
            return work();
        }
    }

    private bool Store(string key, byte[] bytes)
    {
        _objects[key] = new Entry(bytes, (++_versions).ToString(CultureInfo.InvariantCulture), time.GetUtcNow().ToUnixTimeMilliseconds());
        return true;
    }

    private StoredObject? Get(string key, int maxBytes) => _objects.GetValueOrDefault(key) switch
    {
        null => null,
        { } entry when entry.Bytes.Length <= maxBytes => new StoredObject(entry.Bytes, entry.Version),
        _ => throw new ObjectStoreException(StoreFault.Unreadable, $"{key} in {Location} has more than {maxBytes} bytes."),
    };

    private int Read(string key, long position, Span<byte> destination)
    {
        byte[] bytes = _objects.GetValueOrDefault(key)?.Bytes ?? throw new ObjectStoreException(StoreFault.NoSuchObject, $"{key} does not exist in {Location}.");
        ReadOnlySpan<byte> rest = bytes.AsSpan((int)Math.Min(position, bytes.Length));
        int length = Math.Min(rest.Length, destination.Length);
        rest[..length].CopyTo(destination);
        return length;
    }

    /// <summary>Pages are short, shuffled and sometimes empty, as the interface allows.</summary>
    private ObjectPage List(string prefix, string? continuation)
    {
        string after = continuation?[1..] ?? "";
        int size = _random.Next(MaxPageSize + 1);
        ListedObject[] next =
        [
            .. _objects
                .Where(pair => pair.Key.StartsWith(prefix, StringComparison.Ordinal) && string.CompareOrdinal(pair.Key, after) > 0)
                .Take(size + 1)
                .Select(static pair => new ListedObject(pair.Key, pair.Value.Bytes.Length, pair.Value.ModifiedMs)),
        ];
        ListedObject[] page = [.. next.Take(size)];
        string last = page.Length == 0 ? after : page[^1].Key;
        _random.Shuffle(page);
        return new ObjectPage(page, next.Length > size ? $">{last}" : null);
    }

    private async Task<T> CallAsync<T>(StoreCall call, string key, Func<T> effect, CancellationToken cancellation)
    {
        Interlocked.Increment(ref _calls[(int)call]);
        StoreOutcome outcome = Outcome(call, key);
        if (outcome == StoreOutcome.Succeed && FaultRate > 0)
        {
            outcome = Locked(() => _random.NextDouble() < FaultRate ? Faults[_random.Next(Faults.Length)] : StoreOutcome.Succeed);
        }

        await TravelAsync(cancellation).ConfigureAwait(false);
        switch (outcome)
        {
            case StoreOutcome.Stall or StoreOutcome.Hang:
                await StallAsync(outcome == StoreOutcome.Hang ? CancellationToken.None : cancellation).ConfigureAwait(false);
                break;
            case StoreOutcome.ApplyLate when call is StoreCall.Put or StoreCall.TryPut or StoreCall.Delete:
                ApplyLater(() => effect());
                throw Failure(call, key);
            case StoreOutcome.Fail or StoreOutcome.ApplyLate:
                throw Failure(call, key);
        }

        T result = Locked(effect);
        if (outcome == StoreOutcome.StallAfterEffect)
        {
            await StallAsync(cancellation).ConfigureAwait(false);
        }

        return outcome == StoreOutcome.FailAfterEffect ? throw Failure(call, key) : result;
    }

    private async Task TravelAsync(CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        if (MaxLatency > TimeSpan.Zero)
        {
            await threads.Delay(Locked(() => MaxLatency * _random.NextDouble()), time, cancellation).ConfigureAwait(false);
        }
        else
        {
            await threads.Yield().ConfigureAwait(false);
        }
    }

    private async Task StallAsync(CancellationToken cancellation)
    {
        var resumed = new Completion(threads);
        lock (_lock)
        {
            _stalled.Add(resumed);
        }

        using (cancellation.Register(resumed.Complete))
        {
            await resumed.Task.ConfigureAwait(false);
        }

        Locked(() => _stalled.Remove(resumed));
        cancellation.ThrowIfCancellationRequested();
    }

    private void ApplyLater(Action effect)
    {
        lock (_lock)
        {
            ITimer? timer = null;
            Action apply = () =>
            {
                timer?.Dispose();
                effect();
            };
            _late.Add(apply);
            timer = time.CreateTimer(_ => ApplyIfPending(apply), null, MaxLateness * _random.NextDouble(), Timeout.InfiniteTimeSpan);
        }
    }

    private void ApplyIfPending(Action apply)
    {
        lock (_lock)
        {
            if (_late.Remove(apply))
            {
                apply();
            }
        }
    }

    private ObjectStoreException Failure(StoreCall call, string key) => new(Fault, $"{call} of {key} in {Location} failed, as the test asked.");

    private sealed record Entry(byte[] Bytes, string Version, long ModifiedMs);
}
