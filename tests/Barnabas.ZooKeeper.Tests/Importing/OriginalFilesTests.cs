using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Tests.Importing;

public sealed class OriginalFilesTests : Lab
{
    [Fact]
    public async Task An_empty_log_is_skipped_and_the_zxid_begins_at_the_last_epoch()
    {
        ServerFiles files = With(("log.100000001", ""), ("currentEpoch", "2"));

        TestSession session = await ConnectAsync((await StartAsync(files)).Address);

        // Opening the session has taken one zxid.
        Assert.Equal(0x2_0000_0002, (await session.DoAsync(Operation.Create("/a"))).Stat.Czxid);
    }

    [Theory]
    [InlineData("log.500")]
    [InlineData("snapshot.500")]
    public async Task A_late_log_without_a_snapshot_and_an_empty_snapshot_are_refused(string file) => Assert.Contains(
        "No snapshot can be read", (await Assert.ThrowsAsync<InvalidDataException>(() => StartAsync(With((file, ""))))).Message);

    private ServerFiles With(params (string Name, string Text)[] originals)
    {
        ServerFiles files = Configure();
        string directory = Directory.CreateDirectory(Path.Combine(files.Directory, "version-2")).FullName;
        Array.ForEach(originals, file => File.WriteAllText(Path.Combine(directory, file.Name), file.Text));
        return files;
    }
}
