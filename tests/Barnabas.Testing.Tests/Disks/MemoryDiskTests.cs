using Barnabas.Storage.Disk;
using Barnabas.Testing.Disks;
using Barnabas.Testing.Time;

namespace Barnabas.Testing.Tests.Disks;

public sealed class MemoryDiskTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("barnabas-disk-").FullName;
    private readonly ManualTime _time = new();
    private readonly MemoryDisk _disk;

    public MemoryDiskTests()
    {
        _disk = new(_time);
        _disk.CreateDirectory(_root);
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Any_sequence_of_calls_has_the_outcome_that_it_has_on_a_file_system(int seed)
    {
        var random = new Random(seed);
        string[] names = ["a", "b", "c"];
        for (int step = 0; step < Tier.Choose(100, 400, 400); step++)
        {
            string Folder() => random.Next(3) == 0 ? _root : Path.Combine(_root, $"dir-{random.Next(3)}");
            string File() => Path.Combine(Folder(), names[random.Next(names.Length)]);
            (string path, string other, string folder, string otherFolder) = (File(), File(), Path.Combine(_root, $"dir-{random.Next(3)}"), Path.Combine(_root, $"dir-{random.Next(3)}"));
            byte[] bytes = new byte[random.Next(40_000)];
            random.NextBytes(bytes);
            (int position, int length) = (random.Next(50_000), random.Next(50_000));
            Func<IDisk, object?> call = random.Next(9) switch
            {
                0 => disk => disk.FileExists(path),
                1 => disk => Writing(disk, path, file => file.Write(bytes, position)),
                2 => disk => Writing(disk, path, file => file.SetLength(length)),
                3 => disk => Done(() => disk.MoveFile(path, other)),
                4 => disk => disk.FileExists(path) ? Done(() => disk.DeleteFile(path)) : null,
                5 => disk => Done(() => disk.CreateDirectory(folder)),
                6 => disk => folder == otherFolder ? null : Done(() => disk.MoveDirectory(folder, otherFolder)),
                7 => disk => Done(() => disk.DeleteDirectory(folder)),
                _ => disk => disk.DirectoryExists(folder) ? disk.Files(folder).Length : -1,
            };
            Assert.Equal(Outcome(call, FileDisk.Instance), Outcome(call, _disk));
            Assert.Equal(Contents(FileDisk.Instance), Contents(_disk));
        }

        FileDisk.Instance.CreateDirectory(Path.Combine(_root, "last", "deep"));
        FileDisk.Instance.DeleteDirectory(Path.Combine(_root, "last"));
        _disk.CreateDirectory(Path.Combine(_root, "last", "deep"));
        _disk.DeleteDirectory(Path.Combine(_root, "last"));
        Assert.Equal(Contents(FileDisk.Instance), Contents(_disk));
        Assert.True(_disk.BytesUsed > 0);
    }

    [Fact]
    public void Deleted_file_goes_on_for_whoever_has_it_open()
    {
        string path = Path.Combine(_root, "a");
        using var file = _disk.Open(path, create: true);
        file.Write([1, 2, 3], 0);
        _disk.DeleteFile(path);
        byte[] read = new byte[10];
        Assert.Equal(3, file.Read(read, 0));
        Assert.Equal([1, 2, 3], read[..3]);
        Assert.False(_disk.FileExists(path));
        Assert.Throws<FileNotFoundException>(() => _disk.Open(path, create: false));
    }

    [Fact]
    public void Lock_is_held_once()
    {
        string path = Path.Combine(_root, ".lock");
        using (_disk.TryLock(path))
        {
            Assert.Null(_disk.TryLock(path));
        }

        Assert.NotNull(_disk.TryLock(path));
    }

    [Fact]
    public void Files_are_stamped_with_the_time()
    {
        string path = Path.Combine(_root, "a");
        using var file = _disk.Open(path, create: true);
        long created = _disk.LastModified(path);
        _time.AdvanceMs(5);
        file.Write([1], 0);
        Assert.Equal(created + 5, _disk.LastModified(path));
    }

    [Fact]
    public void Write_that_does_not_fit_writes_what_fits_and_fails()
    {
        var disk = new TestDisk(_disk) { Room = 5 };
        string path = Path.Combine(_root, "a");
        using var file = disk.Open(path, create: true);
        file.Write([1, 2, 3], 0);
        Assert.True(Assert.Throws<IOException>(() => file.Write([4, 5, 6], 3)).IsDiskFull());
        Assert.Equal(5, file.Length);
        Assert.Equal(0, disk.Room);
        Assert.True(Assert.Throws<IOException>(() => disk.Open(Path.Combine(_root, "b"), create: true)).IsDiskFull());
        disk.MakeRoom();
        file.Write([6], 5);
        Assert.Equal(6, file.Length);
    }

    private static object? Writing(IDisk disk, string path, Action<IDiskFile> write)
    {
        using var file = disk.Open(path, create: true);
        write(file);
        return file.Length;
    }

    private static object? Done(Action call)
    {
        call();
        return "done";
    }

    private static object? Outcome(Func<IDisk, object?> call, IDisk disk)
    {
        try
        {
            return call(disk);
        }
        catch (IOException)
        {
            return "failed";
        }
    }

    private List<string> Contents(IDisk disk)
    {
        List<string> contents = [];
        foreach (string folder in disk.Directories(_root).Select(name => Path.Combine(_root, name)).Prepend(_root))
        {
            contents.Add(folder);
            foreach (string path in disk.Files(folder).Select(name => Path.Combine(folder, name)))
            {
                using var file = disk.Open(path, create: false);
                byte[] bytes = new byte[file.Length + 1];
                Assert.Equal(bytes.Length - 1, file.Read(bytes, 0));
                contents.Add($"{path} {disk.FileLength(path)} {Convert.ToHexString(System.Security.Cryptography.SHA256.HashData(bytes))}");
            }
        }

        return contents;
    }
}
