using System.Text;
using Barnabas.Storage.Disk;

namespace Barnabas.Tests;

/// <summary>What every <see cref="IDisk"/> does. The real disk passes these tests too, so that a simulated one cannot be kinder than it is.</summary>
public abstract class DiskContract : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    internal DiskContract(IDisk disk)
    {
        Disk = disk;
        disk.CreateDirectory(Root);
    }

    internal IDisk Disk { get; }

    protected string Root => _directory.Path;

    /// <summary>False for a disk that outlives the simulated processes that use it, and so cannot know when a lock ends.</summary>
    protected virtual bool HasLocks => true;

    [Fact]
    public void Read_ends_with_the_file_and_gaps_are_zeros()
    {
        using IDiskFile file = Disk.Open(PathOf("a"), create: true);
        file.Write("abcd"u8, 0);
        file.SetLength(2);
        file.Write("e"u8, 4);
        file.SetLength(6);
        byte[] bytes = new byte[10];

        Assert.Equal("ab\0\0e\0", Encoding.ASCII.GetString(bytes, 0, file.Read(bytes, 0)));
        Assert.Equal((0, 6, 6), (file.Read(bytes, 7), file.Length, Disk.FileLength(PathOf("a"))));
    }

    [Fact]
    public void Opening_with_create_keeps_the_content()
    {
        Write("a", "kept");

        Disk.Open(PathOf("a"), create: true).Dispose();

        Assert.Equal("kept", Disk.ReadText(PathOf("a")));
    }

    [Fact]
    public void Missing_file_is_an_error_except_for_its_deletion()
    {
        Disk.DeleteFile(PathOf("a"));

        Assert.Throws<FileNotFoundException>(() => Disk.Open(PathOf("a"), create: false));
        Assert.Throws<FileNotFoundException>(() => Disk.FileLength(PathOf("a")));
        Assert.Throws<FileNotFoundException>(() => Disk.MoveFile(PathOf("a"), PathOf("b")));
    }

    [Fact]
    public void Missing_directory_is_an_error()
    {
        Assert.Throws<DirectoryNotFoundException>(() => Disk.Open(PathOf("d", "a"), create: true));
        Assert.Throws<DirectoryNotFoundException>(() => Disk.DeleteFile(PathOf("d", "a")));
        Assert.Throws<DirectoryNotFoundException>(() => Disk.Files(PathOf("d")));
        Assert.Throws<DirectoryNotFoundException>(() => Disk.MoveDirectory(PathOf("d"), PathOf("e")));
        Assert.Throws<DirectoryNotFoundException>(() => Disk.DeleteDirectory(PathOf("d")));
    }

    [Fact]
    public void Open_file_outlives_its_name()
    {
        Write("a", "old");
        using (IDiskFile file = Disk.Open(PathOf("a"), create: false))
        {
            Disk.MoveFile(PathOf("a"), PathOf("b"));
            file.Write("n"u8, 0);
            Assert.Equal("nld", Disk.ReadText(PathOf("b")));
            Disk.DeleteFile(PathOf("b"));

            Assert.Equal(3, file.Read(new byte[3], 0));
        }

        Assert.Empty(Disk.Files(Root));
    }

    [Fact]
    public void Rename_replaces_a_file_also_in_another_directory()
    {
        Disk.CreateDirectory(PathOf("d"));
        Write("a", "new");
        Write("b", "old");

        Disk.MoveFile(PathOf("a"), PathOf("b"));
        Disk.MoveFile(PathOf("b"), PathOf("d", "c"));

        Assert.Equal("new", Disk.ReadText(PathOf("d", "c")));
        Assert.Empty(Disk.Files(Root));
    }

    [Fact]
    public void Directory_moves_with_its_files_and_replaces_no_other()
    {
        Disk.CreateDirectory(PathOf("d", "inner"));
        Disk.CreateDirectory(PathOf("taken"));
        Write(Path.Combine("d", "inner", "a"), "moved");

        Assert.ThrowsAny<IOException>(() => Disk.MoveDirectory(PathOf("d"), PathOf("taken")));
        Disk.MoveDirectory(PathOf("d"), PathOf("e"));

        Assert.Equal("moved", Disk.ReadText(PathOf("e", "inner", "a")));
        Disk.DeleteDirectory(PathOf("e"));
        Assert.Equal(["taken"], Disk.Directories(Root));
    }

    [Fact]
    public void Listings_are_sorted_and_keep_files_and_directories_apart()
    {
        Write("b", "x");
        Write("9", "x");
        Write("10", "x");
        Disk.CreateDirectory(PathOf("a"));

        Assert.Equal(["10", "9", "b"], Disk.Files(Root));
        Assert.Equal(["a"], Disk.Directories(Root));
        Assert.Equal((false, false), (Disk.FileExists(PathOf("a")), Disk.DirectoryExists(PathOf("b"))));
    }

    [Fact]
    public void Modification_time_moves_with_the_file()
    {
        Write("a", "x");

        Disk.SetLastModified(PathOf("a"), 1_600_000_000_000);
        Disk.MoveFile(PathOf("a"), PathOf("b"));

        Assert.Equal(1_600_000_000_000, Disk.LastModified(PathOf("b")));
    }

    [Fact]
    public void Lock_lasts_until_it_is_disposed()
    {
        using (IDisposable? first = Disk.TryLock(PathOf(".lock")))
        {
            Assert.NotNull(first);
            Assert.Equal(HasLocks, Disk.TryLock(PathOf(".lock")) is null);
        }

        using IDisposable? second = Disk.TryLock(PathOf(".lock"));
        Assert.NotNull(second);
    }

    public void Dispose()
    {
        _directory.Dispose();
        GC.SuppressFinalize(this);
    }

    protected string PathOf(params string[] names) => Path.Combine([Root, .. names]);

    private void Write(string name, string content)
    {
        using IDiskFile file = Disk.Open(PathOf(name), create: true);
        file.Write(Encoding.ASCII.GetBytes(content), 0);
    }
}
