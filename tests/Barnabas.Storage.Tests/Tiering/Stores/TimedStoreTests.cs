using Barnabas.Storage.Tests.Support;
using Barnabas.Storage.Tiering.Stores;
using Barnabas.Threading;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Storage.Tests.Tiering.Stores;

public sealed class TimedStoreTests
{
    private readonly FakeTimeProvider _clock = new();
    private readonly SimulatedStore _inner = new() { Outcome = static (_, _) => StoreOutcome.Hang };
    private readonly TimedStore _store;

    public TimedStoreTests() => _store = new TimedStore(_inner, Threads.System, _clock);

    [Fact]
    public async Task Every_call_ends_at_its_deadline_although_the_store_ignores_cancellation()
    {
        Task[] calls =
        [
            _store.GetAsync("key", 10, default), _store.ReadAsync("key", 0, new byte[1], default), _store.ListAsync("key", null, default),
            _store.DeleteAsync("key", default), _store.TryPutAsync("key", new byte[1], null, default),
            _store.PutAsync("key", ObjectContent.Of(new byte[1]), default),
        ];
        await StalledAsync(calls.Length);

        _clock.Advance(TimedStore.UploadTimeout);

        foreach (Task call in calls)
        {
            ObjectStoreException failure = await Assert.ThrowsAsync<ObjectStoreException>(() => call);
            Assert.Equal(StoreFault.Unavailable, failure.Fault);
            Assert.Contains("in simulated://store: the store did not respond for", failure.Message);
        }
    }

    [Fact]
    public async Task An_abandoned_read_leaves_the_callers_buffer_alone()
    {
        var late = new HeldStore();
        byte[] buffer = new byte[3];
        using var cancellation = new CancellationTokenSource();
        Task read = new TimedStore(late, Threads.System, _clock).ReadAsync("key", 0, buffer, cancellation.Token);

        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => read);
        late.Destination.Span.Fill(7);

        Assert.True(late.Cancellation.IsCancellationRequested);
        Assert.Equal([0, 0, 0], buffer);
    }

    [Fact]
    public async Task A_read_in_place_uses_the_callers_buffer_and_has_a_deadline()
    {
        var late = new HeldStore();
        byte[] buffer = new byte[3];
        Task read = new TimedStore(late, Threads.System, _clock).ReadInPlaceAsync("key", 0, buffer, default);

        _clock.Advance(TimedStore.CallTimeout);

        await Assert.ThrowsAsync<ObjectStoreException>(() => read);
        Assert.True(late.Destination.Equals(buffer.AsMemory()));
    }

    [Fact]
    public async Task An_abandoned_upload_gets_no_content_that_was_read_afterwards()
    {
        var late = new HeldStore();
        var content = new HeldContent();
        using var cancellation = new CancellationTokenSource();
        Task put = new TimedStore(late, Threads.System, _clock).PutAsync("key", content, cancellation.Token);
        Task reading = late.Content.ReadAsync(0, new byte[1], default).AsTask();

        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => put);
        content.Ready.SetResult();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reading);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => late.Content.ReadAsync(0, new byte[1], default).AsTask());
        Assert.Equal(1, content.Reads);
    }

    [Fact]
    public async Task An_upload_may_take_any_time_while_it_advances_or_waits_for_its_content()
    {
        var slow = new HeldStore();
        var content = new HeldContent();
        Task put = new TimedStore(slow, Threads.System, _clock).PutAsync("key", content, default);

        ValueTask throttled = slow.Content.ReadAsync(0, new byte[1], default);
        _clock.Advance(TimedStore.UploadTimeout * 10);
        content.Ready.SetResult();
        await throttled;
        for (int part = 0; part < 5; part++)
        {
            _clock.Advance(TimedStore.UploadTimeout * 0.9);
            slow.Content.OnProgress();
            _clock.Advance(TimedStore.UploadTimeout * 0.9);
            await slow.Content.ReadAsync(0, new byte[1], default);
        }

        slow.Done.SetResult(0);
        await put;
        Assert.Equal(6, content.Reads);
    }

    [Fact]
    public async Task Calls_that_hang_hold_a_bounded_amount_of_memory()
    {
        _inner["key"] = [1];
        byte[] buffer = new byte[4 << 20];
        int limit = (int)(TimedStore.MaxAbandonedBytes / buffer.Length);
        for (int hanging = 1; hanging <= limit; hanging++)
        {
            Task read = _store.ReadAsync("key", 0, buffer, default);
            await StalledAsync(hanging);
            _clock.Advance(TimeSpan.FromMinutes(1));
            await Assert.ThrowsAsync<ObjectStoreException>(() => read);
        }

        ObjectStoreException refusal = await Assert.ThrowsAsync<ObjectStoreException>(() => _store.ReadAsync("key", 0, buffer, default));
        Assert.Contains("earlier calls still hang", refusal.Message);
        Assert.Equal(limit, _inner.Count(StoreCall.Read));

        _inner.Heal();
        await Wait.UntilAsync(async () => await Record.ExceptionAsync(() => _store.ReadAsync("key", 0, buffer, default)) is null);
        Assert.Equal(1, buffer[0]);
    }

    private Task StalledAsync(int calls) => Wait.UntilAsync(() => Task.FromResult(_inner.Stalled == calls));

    private sealed class HeldContent : ObjectContent
    {
        public TaskCompletionSource Ready { get; } = new();

        public int Reads { get; private set; }

        public override long Length => 1;

        public override async ValueTask ReadAsync(long position, Memory<byte> destination, CancellationToken cancellation)
        {
            Reads++;
            await Ready.Task;
        }
    }

    /// <summary>Gives the test the arguments of one read or upload, which ends when the test says so.</summary>
    private sealed class HeldStore : IObjectStore
    {
        public TaskCompletionSource<int> Done { get; } = new();

        public ObjectContent Content { get; private set; } = null!;

        public Memory<byte> Destination { get; private set; }

        public CancellationToken Cancellation { get; private set; }

        public string Location => "held";

        public Task PutAsync(string key, ObjectContent content, CancellationToken cancellation)
        {
            Content = content;
            return Done.Task;
        }

        public Task<int> ReadAsync(string key, long position, Memory<byte> destination, CancellationToken cancellation)
        {
            Destination = destination;
            Cancellation = cancellation;
            return Done.Task;
        }

        public Task<bool> TryPutAsync(string key, ReadOnlyMemory<byte> content, string? expectedVersion, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public Task<StoredObject?> GetAsync(string key, int maxBytes, CancellationToken cancellation) => throw new NotSupportedException();

        public Task<ObjectPage> ListAsync(string prefix, string? continuation, CancellationToken cancellation) => throw new NotSupportedException();

        public Task DeleteAsync(string key, CancellationToken cancellation) => throw new NotSupportedException();

        public void Dispose()
        {
        }
    }
}
