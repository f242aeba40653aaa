using System.Text;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Tests;

/// <summary>What <see cref="IObjectStore"/> promises. Each store has a class that derives from this one.</summary>
public abstract class ObjectStoreContract
{
    /// <summary>Two whole parts of S3 or Azure, and a short one.</summary>
    private protected const int LargeLength = (16 << 20) + 12_345;

    /// <summary>Each test has a part of the bucket to itself.</summary>
    private protected string Prefix { get; } = $"{Guid.NewGuid():N}/";

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(100_000)]
    [InlineData(LargeLength)]
    public async Task An_object_reads_as_it_was_written(int length)
    {
        using IObjectStore store = await OpenAsync();
        byte[] bytes = RandomBytes(length);

        await store.PutAsync("orders-x_-/0/1.log", ObjectContent.Of(bytes), default);

        StoredObject stored = (await store.GetAsync("orders-x_-/0/1.log", length, default))!;
        Assert.True(stored.Content.Span.SequenceEqual(bytes));
    }

    [Fact]
    public async Task A_range_is_short_only_at_the_end()
    {
        using IObjectStore store = await OpenAsync();
        await PutAsync(store, "digits", "0123456789");
        await PutAsync(store, "empty", "");

        Assert.Equal("0123", await ReadAsync("digits", 0, 4));
        Assert.Equal("345", await ReadAsync("digits", 3, 3));
        Assert.Equal("0123456789", await ReadAsync("digits", 0, 50));
        Assert.Equal("9", await ReadAsync("digits", 9, 50));
        Assert.Equal("", await ReadAsync("digits", 10, 5));
        Assert.Equal("", await ReadAsync("digits", 500, 5));
        Assert.Equal("", await ReadAsync("digits", 2, 0));
        Assert.Equal("", await ReadAsync("empty", 0, 5));

        async Task<string> ReadAsync(string key, long position, int length)
        {
            byte[] buffer = new byte[length];
            return Encoding.UTF8.GetString(buffer, 0, await store.ReadAsync(key, position, buffer, default));
        }
    }

    [Fact]
    public async Task An_object_can_be_replaced_and_deleted_twice()
    {
        using IObjectStore store = await OpenAsync();
        await PutAsync(store, "a/b", "the first text");
        await PutAsync(store, "a/b", "second");
        await PutAsync(store, "a/bc", "neighbour");
        Assert.Equal("second", await TextAsync(store, "a/b"));

        await store.DeleteAsync("a/b", default);
        await store.DeleteAsync("a/b", default);
        await store.DeleteAsync("never/there", default);

        Assert.Null(await TextAsync(store, "a/b"));
        await FailsAsync(StoreFault.NoSuchObject, store.ReadAsync("a/b", 0, new byte[1], default));
        Assert.Equal(["a/bc"], await KeysAsync(store, ""));
    }

    [Fact]
    public async Task An_object_above_the_limit_is_not_read()
    {
        using IObjectStore store = await OpenAsync();
        await PutAsync(store, "six", "123456");
        await FailsAsync(StoreFault.Unreadable, store.GetAsync("six", 5, default));
    }

    [Fact]
    public async Task A_listing_has_each_key_with_its_prefix_once()
    {
        using IObjectStore store = await OpenAsync();
        string[] keys = ["_own/owner.json", "a-1/0/x", "a.b", "a/0/x", "a/0/y", "a/1/x", "a/10/x", "a0", "b c+d%20é=&/x"];
        Assert.Empty(await KeysAsync(store, ""));
        foreach (string key in keys)
        {
            await PutAsync(store, key, "123");
        }

        foreach (string prefix in new[] { "", "a", "a/", "a/1", "a/1/", "a/0/x", "b c+", "none/" })
        {
            Assert.Equal(keys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal)), await KeysAsync(store, prefix));
        }

        long now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        Assert.All(await ListAsync(store, ""), listed =>
        {
            Assert.Equal(3, listed.Size);
            Assert.InRange(listed.LastModifiedMs, now - 600_000, now + 2000);
        });
        Assert.Equal("123", await TextAsync(store, keys[^1]));
    }

    [Fact]
    public async Task A_conditional_write_needs_the_current_version()
    {
        using IObjectStore store = await OpenAsync();
        Assert.True(await store.TryPutAsync("owner", "one"u8.ToArray(), null, default));
        Assert.False(await store.TryPutAsync("owner", "one"u8.ToArray(), null, default));
        string first = (await store.GetAsync("owner", 10, default))!.Version;

        Assert.True(await store.TryPutAsync("owner", "two"u8.ToArray(), first, default));
        Assert.False(await store.TryPutAsync("owner", "three"u8.ToArray(), first, default));
        Assert.False(await store.TryPutAsync("other", "four"u8.ToArray(), first, default));

        Assert.Equal("two", await TextAsync(store, "owner"));
        Assert.Null(await TextAsync(store, "other"));
    }

    [Fact]
    public async Task One_of_many_conditional_writers_wins()
    {
        IObjectStore[] stores = await Task.WhenAll(Enumerable.Range(0, 6).Select(_ => OpenAsync()));
        string? version = null;
        for (int round = 0; round < 3; round++)
        {
            bool[] won = await Task.WhenAll(
                stores.Select((store, writer) => store.TryPutAsync("owner", Encoding.UTF8.GetBytes($"{round} {writer}"), version, default)));

            Assert.Single(won, true);
            Assert.Equal($"{round} {Array.IndexOf(won, true)}", await TextAsync(stores[0], "owner"));
            version = (await stores[0].GetAsync("owner", 10, default))!.Version;
        }

        Array.ForEach(stores, static store => store.Dispose());
    }

    [Fact]
    public async Task An_upload_whose_content_fails_changes_nothing()
    {
        using IObjectStore store = await OpenAsync();
        await PutAsync(store, "key", "before");

        // The failure is the caller's own, so it keeps its type.
        await Assert.ThrowsAsync<EndOfStreamException>(() => store.PutAsync("key", new BrokenContent(), default));

        Assert.Equal("before", await TextAsync(store, "key"));
        Assert.Equal(["key"], await KeysAsync(store, ""));
    }

    [Theory]
    [InlineData("../outside")]
    [InlineData("a/../../outside")]
    [InlineData("/outside")]
    [InlineData("..\\outside")]
    [InlineData("a//b")]
    public async Task No_key_leads_out_of_the_store(string key)
    {
        using IObjectStore store = await OpenAsync();
        await FailsAsync(StoreFault.Unreadable, PutAsync(store, key, "x"));
        await FailsAsync(StoreFault.Unreadable, store.GetAsync(key, 10, default));
        await FailsAsync(StoreFault.Unreadable, store.DeleteAsync(key, default));
        await FailsAsync(StoreFault.Unreadable, store.ListAsync(key, null, default));
    }

    private protected static byte[] RandomBytes(int length)
    {
        byte[] bytes = new byte[length];
        new Random(length).NextBytes(bytes);
        return bytes;
    }

    private protected static Task PutAsync(IObjectStore store, string key, string text) =>
        store.PutAsync(key, ObjectContent.Of(Encoding.UTF8.GetBytes(text)), default);

    private protected static async Task<string?> TextAsync(IObjectStore store, string key) =>
        await store.GetAsync(key, 1000, default) is { } stored ? Encoding.UTF8.GetString(stored.Content.Span) : null;

    private protected static async Task<string[]> KeysAsync(IObjectStore store, string prefix) =>
        [.. (await ListAsync(store, prefix)).Select(static listed => listed.Key).Order(StringComparer.Ordinal)];

    private protected static async Task<string> FailsAsync(StoreFault fault, Task call)
    {
        ObjectStoreException failure = await Assert.ThrowsAsync<ObjectStoreException>(() => call);
        Assert.True(failure.Fault == fault, $"Expected {fault}, but got {failure.Fault}: {failure.Message}");
        return failure.ToString();
    }

    /// <summary>None of the calls may take such a store for an empty one. Returns the text of the failures.</summary>
    private protected static async Task<string[]> EveryCallFailsAsync(StoreFault fault, IObjectStore store, StoreFault? ofWrites = null) =>
    [
        await FailsAsync(fault, store.GetAsync("a/key", 10, default)),
        await FailsAsync(fault, store.ReadAsync("a/key", 0, new byte[1], default)),
        await FailsAsync(fault, store.ListAsync("", null, default)),
        await FailsAsync(fault, store.DeleteAsync("a/key", default)),
        await FailsAsync(ofWrites ?? fault, store.TryPutAsync("a/key", new byte[1], null, default)),
        await FailsAsync(ofWrites ?? fault, PutAsync(store, "a/key", "x")),
    ];

    /// <summary>Opens another client of the same store, below <see cref="Prefix"/>.</summary>
    private protected abstract Task<IObjectStore> OpenAsync();

    private static async Task<List<ListedObject>> ListAsync(IObjectStore store, string prefix)
    {
        List<ListedObject> objects = [];
        string? continuation = null;
        do
        {
            ObjectPage page = await store.ListAsync(prefix, continuation, default);
            objects.AddRange(page.Objects);
            continuation = page.Continuation;
        }
        while (continuation is not null);
        return objects;
    }

    /// <summary>A large object whose bytes after the first part cannot be read.</summary>
    private protected sealed class BrokenContent : ObjectContent
    {
        public override long Length => LargeLength;

        public override ValueTask ReadAsync(long position, Memory<byte> destination, CancellationToken cancellation) =>
            position + destination.Length > 8 << 20 ? throw new EndOfStreamException() : ValueTask.CompletedTask;
    }
}
