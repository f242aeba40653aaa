using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Tests;

public sealed class ReserveDiskTests : IDisposable
{
    private const long Reserve = 16 << 20;

    private readonly TemporaryDirectory _root = new();
    private readonly FaultyDisk _real = new();
    private readonly ReserveDisk _disk;

    public ReserveDiskTests() => _disk = new(_real, Directory.CreateDirectory(_root.Combine("metadata")).FullName, "companion");

    public void Dispose() => _root.Dispose();

    [Theory]
    [InlineData(2L << 30, false)]
    [InlineData(500 << 20, true)]
    [InlineData(20 << 20, false)]
    public void Reserve_is_made_only_when_space_is_getting_short(long usable, bool isMade)
    {
        _real.Usable = usable;

        _disk.Replenish();

        Assert.Equal(isMade, File.Exists(_root.Combine(ReserveDisk.FileName)));
    }

    /// <summary>This disk gives no room back, so a write that may use the reserve uses all of it.</summary>
    [Theory]
    [InlineData("metadata/00000000000000000000.log", 0)]
    [InlineData("metadata/00000000000000000007-0000000001.checkpoint.part", Reserve)]
    [InlineData("metadata/00000000000000000007-0000000001-fetched.checkpoint.part", 0)]
    [InlineData("companion.tmp", 0)]
    [InlineData("records.log", Reserve)]
    public void Only_the_metadata_log_uses_the_reserve(string name, long left)
    {
        _real.Usable = 500 << 20;
        _disk.Replenish();
        using IDiskFile file = _disk.Open(_root.Combine(name.Split('/')), create: true);
        _real.Free = 0;

        Assert.True(Assert.Throws<IOException>(() => file.Write(new byte[4 << 20], 0)).IsDiskFull());

        Assert.Equal(left, _disk.FileLength(_root.Combine(ReserveDisk.FileName)));
    }
}
