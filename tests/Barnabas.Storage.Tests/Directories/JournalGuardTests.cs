using System.Text;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Tests.Directories;

public sealed class JournalGuardTests : IDisposable
{
    private const string Guard = " after barnabas storage replay-journal";

    private readonly TemporaryDirectory _directory = new();

    private static IDisk Disk => FileDisk.Instance;

    private string Content
    {
        get => File.ReadAllText(_directory.Combine("meta.properties"), Encoding.Latin1);
        set => File.WriteAllText(_directory.Combine("meta.properties"), value, Encoding.Latin1);
    }

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("#\n#Z\u00fcrich, version=1\nnode.id=1\nversion=1{0}\ncluster.id=c\nown.version=1\n")]
    [InlineData("version=0{0}\r\nbroker.id=1\r\ncluster.id=c\r\n")]
    [InlineData("node.id=1\ncluster.id=c\nversion=1{0}")]
    public void Only_the_version_changes(string format)
    {
        string original = format.Replace("{0}", "");
        Content = original;
        MetaProperties? meta = MetaProperties.Read(Disk, _directory.Path);

        foreach (bool isRaised in (bool[])[true, true, false, false])
        {
            Set(isRaised);

            Assert.Equal(isRaised ? format.Replace("{0}", Guard) : original, Content);
            Assert.Equal(isRaised, JournalGuard.IsRaised(Disk, _directory.Path));
            Assert.Equal(meta, MetaProperties.Read(Disk, _directory.Path));
        }
    }

    [Theory]
    [InlineData("version = 1")]
    [InlineData("version=1 ")]
    [InlineData("  version:\\\n 1")]
    [InlineData("version=\\u0031")]
    public void Another_spelling_is_guarded_too(string line)
    {
        Content = $"node.id=1\n{line}\ncluster.id=c\nother=kept\n";

        Set(isRaised: true);

        Assert.Contains($"\nversion=1{Guard}", Content);
        Assert.Contains("\nother=kept\n", Content);
        Assert.Equal(new MetaProperties("c", 1, null), MetaProperties.Read(Disk, _directory.Path));
    }

    [Fact]
    public void A_rewrite_neither_drops_the_guard_nor_carries_it_to_another_directory()
    {
        using var other = new TemporaryDirectory();
        Content = $"version=1{Guard}\nnode.id=1\ncluster.id=c\n";
        MetaProperties meta = MetaProperties.Read(Disk, _directory.Path)! with { DirectoryId = Guid.NewGuid() };

        meta.Write(Disk, _directory.Path);
        meta.Write(Disk, other.Path);

        Assert.True(JournalGuard.IsRaised(Disk, _directory.Path));
        Assert.False(JournalGuard.IsRaised(Disk, other.Path));
        Assert.Equal(meta, MetaProperties.Read(Disk, _directory.Path));
    }

    [Fact]
    public void A_file_that_was_lost_beside_a_journal_comes_back_with_the_guard()
    {
        File.WriteAllText(_directory.Combine($"journal-{Guid.NewGuid():N}.rounds"), "");

        new MetaProperties("c", 1, null) { IsOfZooKeeperMode = true }.Write(Disk, _directory.Path);

        Assert.Contains($"\nversion=0{Guard}\n", Content);
    }

    [Fact]
    public void A_directory_that_is_not_formatted_stays_empty()
    {
        Set(isRaised: true);

        Assert.Empty(Disk.Files(_directory.Path));
    }

    private void Set(bool isRaised)
    {
        Action<IDisk, LogSyncer, string> set = isRaised ? JournalGuard.Raise : JournalGuard.Lower;
        set(Disk, new LogSyncer(Disk, _directory.Path), _directory.Path);
    }
}
