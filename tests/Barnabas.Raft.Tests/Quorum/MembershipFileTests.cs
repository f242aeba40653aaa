using Barnabas.Protocol.Wire;
using Barnabas.Raft.Quorum;
using Barnabas.Storage.Disk;

namespace Barnabas.Raft.Tests.Quorum;

public sealed class MembershipFileTests
{
    private const string Own = "4L6g3nShT-eMCtK--X86sw";

    [Theory]
    [InlineData(Own, true)]
    [InlineData($"\"{Own}\"", true)]
    [InlineData($"{Own} # controller 1", true)]
    [InlineData("", true)]
    [InlineData("5L6g3nShT-eMCtK--X86sw", false)]
    public void Only_the_id_of_another_directory_voids_the_file(string id, bool counts)
    {
        using var home = new TemporaryDirectory();
        File.WriteAllText(home.Combine(MembershipFile.FileName), $"directory.id={id}\n");

        Assert.Equal(counts, MembershipFile.Read(FileDisk.Instance, home.Path, KafkaUuid.Parse(Own)) is not null);
    }
}
