using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Tests;

public sealed class PrivateFilesTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void Group_keeps_the_rights_that_the_umask_gives_it()
    {
        const UnixFileMode OfOthers = UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;
        Directory.CreateDirectory(_directory.Combine("usual"));
        File.WriteAllText(_directory.Combine("usual", "file"), "");

        FileDisk.Instance.CreateDirectory(_directory.Combine("parent", "child"));
        FileDisk.Instance.Open(_directory.Combine("parent", "file"), create: true).Dispose();

        Assert.Equal(Rights.Of(_directory.Combine("usual")) & ~OfOthers, Rights.Of(_directory.Combine("parent")));
        Assert.Equal(Rights.Of(_directory.Combine("usual", "file")) & ~OfOthers, Rights.Of(_directory.Combine("parent", "file")));
    }

    [Fact]
    public void Created_file_stays_open_after_a_collection()
    {
        using IDiskFile file = FileDisk.Instance.Open(_directory.Combine("file"), create: true);

        GC.Collect();
        GC.WaitForPendingFinalizers();
        file.Write([1, 2, 3], 0);

        Assert.Equal(3, file.Length);
    }

    [Fact]
    public void Missing_directory_needs_no_protection() => Assert.Null(PrivateFiles.Restrict(_directory.Combine("missing"), static _ => true));
}
