using Barnabas.Storage.Tiering.Stores;
using Barnabas.Threading;

namespace Barnabas.Storage.Tests.Tiering.Stores;

public sealed class DirectoryStoreTests : ObjectStoreContract, IDisposable
{
    private readonly TemporaryDirectory _parent = new();

    public DirectoryStoreTests() => Directory.CreateDirectory(Root);

    private string Root => Path.Combine(_parent.Path, "share");

    private string Own => Path.Combine(Root, StoreDirectory.OwnDirectory);

    [Fact]
    public async Task A_missing_root_is_not_created()
    {
        Directory.Delete(Root);
        Assert.All(await EveryCallFailsAsync(StoreFault.NoSuchBucket, Open()), failure => Assert.Contains($"{Root} does not exist", failure));
        Assert.False(Directory.Exists(Root));
    }

    [Fact]
    public async Task New_objects_have_no_rights_for_others()
    {
        Assert.True(await Open().TryPutAsync("a/b/key", new byte[1], expectedVersion: null, default));

        Assert.Empty(Rights.GivenToOthers(Root));
    }

    [Fact]
    public async Task Existing_objects_are_hidden_from_others_at_the_first_write()
    {
        foreach (string key in (string[])["_barnabas/backups/old", "orders-tUhPDcXgTYqq51kyxS8Cjg/0/old", "website/index.html"])
        {
            await PutAsync(Open(), key, "old");
        }

        Rights.OpenToOthers(Root);
        await PutAsync(Open(), "_barnabas/backups/new", "new");

        Assert.Equal([Path.Combine(Root, "website", "index.html")], Rights.ReadableByOthers(Root));
    }

    [Fact]
    public async Task A_share_that_is_not_mounted_is_no_empty_store()
    {
        IObjectStore running = Open();
        await PutAsync(running, "a/key", "kept");
        Directory.Move(Root, $"{Root}-elsewhere");
        Directory.CreateDirectory(Root);

        await EveryCallFailsAsync(StoreFault.NoSuchBucket, running);
        await EveryCallFailsAsync(StoreFault.NoSuchBucket, Open(expectsObjects: true));
        Assert.Empty(Directory.GetFileSystemEntries(Root));

        Directory.Delete(Root);
        Directory.Move($"{Root}-elsewhere", Root);
        Assert.Equal("kept", await TextAsync(running, "a/key"));
    }

    [Fact]
    public async Task A_new_volume_is_no_empty_store()
    {
        Directory.CreateDirectory(Path.Combine(Root, "lost+found"));
        await EveryCallFailsAsync(StoreFault.NoSuchBucket, Open(expectsObjects: true));
    }

    [Theory]
    [InlineData(255)]
    [InlineData(256)]
    [InlineData(272)]
    public async Task The_longest_topic_names_can_be_stored(int length)
    {
        IObjectStore store = Open();
        string key = $"{new string('t', length)}/0/1.log";

        await PutAsync(store, key, "text");

        Assert.Equal("text", await TextAsync(store, key));
        Assert.Equal(length == 255, File.Exists(Path.Combine(Root, key)));
        foreach (string prefix in new[] { "", key[..255], key[..256], key })
        {
            Assert.Equal([key], await KeysAsync(store, prefix));
        }

        await store.DeleteAsync(key, default);
        Assert.Equal([Own], Directory.GetFileSystemEntries(Root));
    }

    [Fact]
    public async Task A_directory_that_Apache_Kafka_has_filled_is_continued()
    {
        Directory.CreateDirectory(Path.Combine(Root, "orders", "0"));
        await File.WriteAllTextAsync(Path.Combine(Root, "orders", "0", "1.log"), "theirs");
        IObjectStore store = Open(expectsObjects: true);

        Assert.Equal("theirs", await TextAsync(store, "orders/0/1.log"));
        await PutAsync(store, "orders/0/2.log", "ours");

        Assert.Equal("ours", await File.ReadAllTextAsync(Path.Combine(Root, "orders", "0", "2.log")));
        Assert.Equal(["orders/0/1.log", "orders/0/2.log"], await KeysAsync(store, ""));
    }

    [Fact]
    public async Task Deleting_leaves_no_directory_and_no_unfinished_upload()
    {
        IObjectStore store = Open();
        await PutAsync(store, "orders/0/1.log", "x");
        await Assert.ThrowsAsync<EndOfStreamException>(() => store.PutAsync("orders/0/3.log", new BrokenContent(), default));
        using (new StoreDirectory(Root, new StoreContext(Threads.System, TimeProvider.System)).BeginUpload("orders/0/2.log"))
        {
            Assert.Single(Directory.GetFiles(Own));
            await store.DeleteAsync("orders/0/2.log", default);
            await store.DeleteAsync("orders/0/1.log", default);
            Assert.True(OperatingSystem.IsWindows() || Directory.GetFiles(Own).Length == 0);
        }

        Assert.Equal([Own], Directory.GetFileSystemEntries(Root));
        Assert.Empty(await KeysAsync(Open(expectsObjects: true), ""));
    }

    [Fact]
    public async Task Uploads_succeed_while_others_delete_their_empty_directory()
    {
        await Task.WhenAll(Enumerable.Range(0, 3).Select(async writer =>
        {
            IObjectStore store = Open();
            for (int round = 0; round < 30; round++)
            {
                await PutAsync(store, $"orders/0/{writer}", $"{round}");
                Assert.Equal($"{round}", await TextAsync(store, $"orders/0/{writer}"));
                await store.DeleteAsync($"orders/0/{writer}", default);
            }
        }));
    }

    [Fact]
    public async Task A_listing_continues_across_pages_and_directories()
    {
        string[] directories = ["a-b", "a", "a0"];
        string[] keys = [.. directories.SelectMany(static name => Enumerable.Range(1000, StoreDirectory.MaxPageSize / 2 - 1).Select(i => $"{name}/{i}"))];
        Array.ForEach(directories, name => Directory.CreateDirectory(Path.Combine(Root, name)));
        Array.ForEach(keys, key => File.WriteAllBytes(Path.Combine(Root, key), []));

        Assert.NotNull((await Open().ListAsync("", null, default)).Continuation);
        Assert.Equal(keys, await KeysAsync(Open(), ""));
    }

    [Fact]
    public async Task The_own_directory_has_no_keys() => await FailsAsync(StoreFault.Unreadable, PutAsync(Open(), ".barnabas-store/lock", "x"));

    public void Dispose() => _parent.Dispose();

    private protected override Task<IObjectStore> OpenAsync() => Task.FromResult(Open(Prefix));

    private IObjectStore Open(string prefix = "", bool expectsObjects = false) => ObjectStoreFactory.Open(
        new DirectoryAddress(Root) { KeyPrefix = prefix },
        new StoreContext(Threads.System, TimeProvider.System) { ExpectsObjects = () => expectsObjects });
}
