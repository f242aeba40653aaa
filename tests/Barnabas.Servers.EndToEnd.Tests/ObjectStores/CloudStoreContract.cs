using Barnabas.ObjectStores;
using Barnabas.Storage.Tiering.Stores;
using Barnabas.Threading;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Servers.EndToEnd.Tests.ObjectStores;

/// <summary>The contract, and what a store behind HTTP must do besides.</summary>
public abstract class CloudStoreContract(StoreServer server) : ObjectStoreContract
{
    private protected const string WrongSecret = "d3Jvbmctc2VjcmV0";

    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(1);

    /// <summary>The key among the server's credentials that holds the secret.</summary>
    private protected abstract string SecretName { get; }

    private protected abstract string ThrottlingCode { get; }

    /// <summary>The file of the SDK that this store does not need.</summary>
    private protected abstract string OtherSdk { get; }

    [Fact]
    public async Task The_executable_uploads_and_reads_back()
    {
        using IObjectStore store = await OpenAsync();

        (string log, string map) = await RoundTripAsync();

        Assert.Contains(await KeysAsync(store, "orders-"), static key => key.EndsWith(".rsm-manifest", StringComparison.Ordinal));
        Assert.DoesNotContain(server.Credentials[SecretName], log);

        // A native executable has no assemblies.
        Assert.Contains(Path.GetFileName(BrokerProcess.OtherExecutable) ?? "Barnabas.ObjectStores.dll", map);
        Assert.DoesNotContain(OtherSdk, map);
    }

    [Fact]
    public async Task A_missing_bucket_is_named()
    {
        using IObjectStore store = await OpenAsync(server.Url(Prefix, "absent"));

        // SeaweedFS takes a write for an attempt to create the bucket, which this user may not do.
        string[] failures = await EveryCallFailsAsync(StoreFault.NoSuchBucket, store, server is SeaweedFs ? StoreFault.AccessDenied : null);
        Assert.Matches("://absent: the (bucket|container) does not exist", failures[0]);
    }

    [Fact]
    public async Task A_wrong_secret_is_named_but_not_shown()
    {
        using IObjectStore store = await OpenAsync(server.Url(Prefix), new Dictionary<string, string>(server.Credentials) { [SecretName] = WrongSecret });
        Assert.All(await EveryCallFailsAsync(StoreFault.AccessDenied, store), static failure =>
        {
            Assert.Contains("the credentials", failure);
            Assert.DoesNotContain(WrongSecret, failure);
        });
    }

    [Fact]
    public async Task A_token_that_the_server_quotes_is_not_shown()
    {
        await using var relay = new Relay(server.Port);
        var login = new Dictionary<string, string>(server.Credentials)
        {
            ["storage.aws.session.token"] = "hunter2+x",
            ["storage.azure.account.key"] = "",
            ["storage.azure.sas.token"] = "sv=1&sig=hunter2%2Bx",
        };
        using IObjectStore store = await OpenAsync(server.Url(Prefix, port: relay.Port), login);
        relay.Intercept = static head => Relay.Refusal(400, "Bad", head.Split("\r\n").Single(static line => line.Contains("hunter2")));

        string failure = await FailsAsync(StoreFault.Unavailable, store.GetAsync("key", 10, default));

        Assert.Contains("[hidden]", failure);
        Assert.DoesNotContain("hunter2", failure);
    }

    [Fact]
    public async Task A_conditional_write_whose_response_was_lost_has_won()
    {
        await using var relay = new Relay(server.Port);
        using IObjectStore store = await OpenAsync(relay);

        relay.LoseNext();
        Assert.True(await store.TryPutAsync("owner", "one"u8.ToArray(), null, default));
        string version = (await store.GetAsync("owner", 10, default))!.Version;
        relay.LoseNext();
        Assert.True(await store.TryPutAsync("owner", "two"u8.ToArray(), version, default));
        relay.LoseNext();
        Assert.False(await store.TryPutAsync("owner", "two"u8.ToArray(), version, default));

        Assert.Equal(0, relay.Pending);
        Assert.Equal("two", await TextAsync(store, "owner"));
    }

    [Fact]
    public async Task A_throttled_request_is_repeated_with_its_body()
    {
        await using var relay = new Relay(server.Port);
        using IObjectStore store = await OpenAsync(relay);

        relay.RefuseNext(503, ThrottlingCode);
        await PutAsync(store, "key", "text");
        relay.RefuseNext(500, "InternalError");

        Assert.Equal("text", await TextAsync(store, "key"));
        Assert.Equal(0, relay.Pending);
    }

    [Fact]
    public async Task The_page_of_a_proxy_is_neither_an_object_nor_its_absence()
    {
        await using var relay = new Relay(server.Port);
        using IObjectStore store = await OpenAsync(relay);
        await PutAsync(store, "key", "0123456789");

        relay.ReplaceNext(404, "<html>Not found</html>");
        await FailsAsync(StoreFault.Unavailable, store.GetAsync("key", 100, default));
        relay.ReplaceNext(404, "<html>Not found</html>");
        await FailsAsync(StoreFault.Unavailable, store.DeleteAsync("other", default));
        relay.ReplaceNext(200, "<html>Welcome</html>");
        await FailsAsync(StoreFault.Unavailable, store.ListAsync("", null, default));
        relay.ReplaceNext(200, "<html>Welcome</html>");
        await FailsAsync(StoreFault.Unavailable, store.GetAsync("key", 100, default));
        relay.ReplaceNext(200, "0123456789", "ETag: \"1\"\r\n");
        await FailsAsync(StoreFault.Unavailable, store.ReadAsync("key", 5, new byte[20], default));
    }

    [Theory]
    [InlineData("PUT", 200)]
    [InlineData("PUT", 201)]
    [InlineData("", 200)]
    public async Task A_write_that_only_a_proxy_has_accepted_fails(string method, int status)
    {
        await using var relay = new Relay(server.Port);
        using IObjectStore store = await OpenAsync(relay);
        string page = Relay.Response(status, "<html>Back soon</html>", "ETag: \"1\"\r\n");

        relay.Intercept = head => head.StartsWith(method, StringComparison.Ordinal) ? page : null;

        await FailsAsync(StoreFault.Unavailable, PutAsync(store, "key", "text"));
        await FailsAsync(StoreFault.Unavailable, store.TryPutAsync("owner", "one"u8.ToArray(), null, default));
    }

    [Fact]
    public async Task Uploads_share_their_memory_and_may_wait_for_it()
    {
        await server.StartAsync();
        var clock = new FakeTimeProvider();
        var context = new StoreContext(Threads.System, clock) { MaxUploadBytes = PartBuffers.PartBytes };
        using IObjectStore store = ObjectStoreFactory.Open(StoreAddress.Parse(server.Url(Prefix), server.Credentials), context);
        var first = new HeldContent();
        var second = new HeldContent();

        Task[] uploads = [store.PutAsync("first", first, default), store.PutAsync("second", second, default)];
        await PutAsync(store, "manifest", "does not wait");
        Assert.True(first.IsAsked);
        Assert.False(second.IsAsked);

        clock.Advance(TimedStore.UploadTimeout * 2);
        first.Ready.SetException(new EndOfStreamException());
        second.Ready.SetResult();
        await Assert.ThrowsAsync<EndOfStreamException>(() => uploads[0]);
        await uploads[1];
        Assert.Equal(["manifest", "second"], await KeysAsync(store, ""));
    }

    [Fact]
    public async Task An_upload_whose_own_part_hangs_with_all_the_memory_times_out()
    {
        await server.StartAsync();
        await using var relay = new Relay(server.Port);
        relay.Intercept = static head => head.StartsWith("PUT", StringComparison.Ordinal) ? "" : null;
        var clock = new FakeTimeProvider();
        using IObjectStore store = await OpenAsync(relay, clock);

        Task upload = store.PutAsync("key", ObjectContent.Of(new byte[LargeLength]), default);
        await relay.Intercepted.WaitAsync(TimeSpan.FromMinutes(1));
        await Poll.UntilAsync("the upload has ended", TimeSpan.FromMinutes(1), () =>
        {
            clock.Advance(TimedStore.UploadTimeout);
            return Task.FromResult(upload.IsCompleted);
        });

        Assert.Contains("did not respond", await FailsAsync(StoreFault.Unavailable, upload));
    }

    [Theory]
    [InlineData("read")]
    [InlineData("body")]
    [InlineData("list")]
    [InlineData("delete")]
    [InlineData("claim")]
    [InlineData("upload")]
    [InlineData("part")]
    public async Task A_request_that_hangs_is_repeated_on_a_new_connection(string kind)
    {
        await using var relay = new Relay(server.Port);
        var clock = new FakeTimeProvider();
        await server.StartAsync();

        // Without the deadline of the whole call, which the steps of the clock could reach.
        var context = new StoreContext(Threads.System, clock) { MaxUploadBytes = PartBuffers.PartBytes };
        StoreAddress address = StoreAddress.Parse(server.Url("", port: relay.Port), server.Credentials);
        using var store = new PrefixedStore(new CloudStores().Open(address, context), Prefix);
        await Task.WhenAll(PutAsync(store, "key", "text"), PutAsync(store, "spare-connection", "x"));
        int connections = relay.Connections;
        int requests = 0;
        byte[] body = new byte[4];
        bool uploads = kind is "upload" or "part";
        string response = kind == "body" ? Relay.Response(200, "xx", "ETag: \"1\"\r\n", length: 4) : "";
        relay.Intercept = head =>
            !head.StartsWith("POST", StringComparison.Ordinal) && Interlocked.Increment(ref requests) == 1 ? response : null;

        Task call = kind switch
        {
            "body" => ExpectAsync(4, store.ReadAsync("key", 0, body, default)),
            "list" => ExpectAsync(["key"], KeysAsync(store, "k")),
            "delete" => store.DeleteAsync("key", default),
            "claim" => ExpectAsync(true, store.TryPutAsync("owner", "one"u8.ToArray(), null, default)),
            "upload" => PutAsync(store, "key", "longer text"),
            "part" => store.PutAsync("key", ObjectContent.Of(new byte[PartBuffers.PartBytes + 100_000]), default),
            _ => ExpectAsync("text", TextAsync(store, "key")),
        };
        await relay.Intercepted.WaitAsync(Bound);
        await Poll.UntilAsync("half of the body is there", Bound, () => kind != "body" || body[1] == 'x' || call.IsCompleted);

        // Bytes that are still on their way restart the timeout, so one step may not be enough.
        await Poll.UntilAsync("the request is repeated", Bound, () =>
        {
            clock.Advance(uploads ? Attempt.UploadTimeout : Attempt.CallTimeout);
            return Volatile.Read(ref requests) > 1 || call.IsCompleted;
        });

        await call.WaitAsync(Bound);
        Assert.True(relay.Connections > connections);
        Assert.True(kind != "body" || body.AsSpan().SequenceEqual("text"u8));

        static async Task ExpectAsync<T>(T expected, Task<T> actual) => Assert.Equal(expected, await actual);
    }

    [Fact]
    public async Task A_slow_store_has_the_whole_deadline_for_the_second_attempt()
    {
        await using var relay = new Relay(server.Port);
        var clock = new FakeTimeProvider();
        using IObjectStore store = await OpenAsync(relay, clock);
        using var arrived = new SemaphoreSlim(0);
        var ready = new TaskCompletionSource();
        relay.Hold = _ =>
        {
            arrived.Release();
            return ready.Task;
        };

        Task listing = store.ListAsync("", null, default);
        Assert.True(await arrived.WaitAsync(Bound));
        clock.Advance(Attempt.CallTimeout);
        Assert.True(await arrived.WaitAsync(Bound));
        clock.Advance(TimedStore.CallTimeout * 0.99);
        ready.SetResult();

        await listing.WaitAsync(Bound);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_commit_may_take_minutes_but_not_for_ever(bool ends)
    {
        await using var relay = new Relay(server.Port);
        var clock = new FakeTimeProvider();
        using IObjectStore store = await OpenAsync(relay, clock);
        int commits = 0;
        relay.Hold = head =>
        {
            if (!IsCommit(head))
            {
                return Task.CompletedTask;
            }

            commits++;
            clock.Advance(ends ? CloudStore.CommitTimeout * 0.99 : CloudStore.CommitTimeout);
            return ends ? Task.CompletedTask : new TaskCompletionSource().Task;
        };

        Task upload = store.PutAsync("key", ObjectContent.Of(new byte[PartBuffers.PartBytes + 1]), default).WaitAsync(Bound);

        await (ends ? upload : FailsAsync(StoreFault.Unavailable, upload));
        Assert.Equal(1, commits);
    }

    [Fact]
    public async Task A_listing_continues_after_a_full_page()
    {
        await server.StartAsync();
        StoreAddress address = StoreAddress.Parse(server.Url(""), server.Credentials);
        var bucket = (CloudStore)new CloudStores().Open(address, new StoreContext(Threads.System, TimeProvider.System));
        bucket.PageSize = 2;
        using var store = new PrefixedStore(bucket, Prefix);
        string[] keys = ["a/0/1", "a/0/2", "a/0/3", "a/1/1", "b/0/1"];
        await Task.WhenAll(keys.Select(key => PutAsync(store, key, "x")));

        Assert.NotNull((await store.ListAsync("", null, default)).Continuation);
        Assert.Equal(keys, await KeysAsync(store, ""));
    }

    private protected static bool IsCommit(string head) =>
        head.Contains("comp=blocklist") || (head.StartsWith("POST", StringComparison.Ordinal) && head.Contains("uploadId="));

    private protected virtual Task<(string Log, string Map)> RoundTripAsync() => TieredBroker.RoundTripAsync(server.BrokerSettings(Prefix));

    private protected override Task<IObjectStore> OpenAsync() => OpenAsync(server.Url(Prefix));

    private protected Task<IObjectStore> OpenAsync(Relay relay) => OpenAsync(server.Url(Prefix, port: relay.Port));

    private protected Task<IObjectStore> OpenAsync(string url, IReadOnlyDictionary<string, string>? credentials = null) =>
        OpenAsync(StoreAddress.Parse(url, credentials ?? server.Credentials));

    private protected async Task<IObjectStore> OpenAsync(StoreAddress address)
    {
        await server.StartAsync();
        return ObjectStoreFactory.Open(address, new StoreContext(Threads.System, TimeProvider.System));
    }

    /// <summary>With memory for one part at a time.</summary>
    private async Task<IObjectStore> OpenAsync(Relay relay, TimeProvider time)
    {
        await server.StartAsync();
        var context = new StoreContext(Threads.System, time) { MaxUploadBytes = PartBuffers.PartBytes };
        return ObjectStoreFactory.Open(StoreAddress.Parse(server.Url(Prefix, port: relay.Port), server.Credentials), context);
    }

    private sealed class HeldContent : ObjectContent
    {
        public TaskCompletionSource Ready { get; } = new();

        public bool IsAsked { get; private set; }

        public override long Length => 100_000;

        public override async ValueTask ReadAsync(long position, Memory<byte> destination, CancellationToken cancellation)
        {
            IsAsked = true;
            await Ready.Task;
        }
    }
}
