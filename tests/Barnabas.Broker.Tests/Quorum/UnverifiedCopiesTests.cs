using Barnabas.Broker.Checks;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Metadata;
using Barnabas.Raft;
using Barnabas.Storage.Disk;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.Quorum;

public sealed class UnverifiedCopiesTests : IDisposable
{
    private const string Changes = """
        {
          "differences": ["topic orders is missing"],
          "heldTopics": [
            { "id": "00000007-0000-0000-0000-000000000000", "name": "orders", "reason": "Missing", "retentionMs": 1, "retentionBytes": -1 }
          ]
        }
        """;

    private static readonly Guid Orders = new(7, 0, 0, new byte[8]);

    private readonly TemporaryDirectory _home = new();
    private readonly CurrentConfiguration _current = new(BrokerConfiguration.Unchecked(new Dictionary<string, string> { ["node.id"] = "1" }));
    private readonly UnverifiedCopies _copies;
    private readonly string _log;

    public UnverifiedCopiesTests()
    {
        _log = Directory.CreateDirectory(_home.Combine("__cluster_metadata-0")).FullName;
        _copies = new UnverifiedCopies(FileDisk.Instance, _home.Path, _current, NullLogger.Instance);
    }

    public void Dispose() => _home.Dispose();

    [Fact]
    public void A_topic_is_held_and_reported_until_its_last_copy_is_deleted()
    {
        string[] copies = [Keep(Changes), Keep("\uFEFF" + Changes.ReplaceLineEndings("\r\n"))];

        // The copy of recover-quorum is no problem, and nothing may advise deleting it.
        Keep(changes: null);
        _copies.Load();
        Directory.Delete(copies[0], recursive: true);
        _copies.ReleaseDeleted();

        Assert.True(_current.HeldTopics.IsMissing(Orders));
        var problem = Assert.Single(Inspect().Problems);
        Assert.Contains(copies[1], problem.Text, StringComparison.Ordinal);
        Assert.Equal(["orders"], problem.Topics);

        Directory.Delete(copies[1], recursive: true);
        _copies.ReleaseDeleted();

        Assert.False(_current.HeldTopics.Contains(Orders));
        Assert.Empty(Inspect().Problems);
    }

    [Theory]
    [InlineData("__cluster_metadata-0")]
    [InlineData("unmounted")]
    public void A_copy_that_vanishes_together_with_the_log_still_holds(string newName)
    {
        string copy = Keep(Changes);
        _copies.Load();

        Directory.Delete(_log);
        Directory.Move(copy, _home.Combine(newName));
        _copies.ReleaseDeleted();

        Assert.True(_current.HeldTopics.Contains(Orders));
    }

    [Theory]
    [InlineData("")]
    [InlineData("null")]
    [InlineData("""{ "differences": [] }""")]
    [InlineData("""{ "differences": [], "heldTopics": [null] }""")]
    public void Damage_is_refused_with_the_name_of_the_file(string changes)
    {
        string copy = Keep(changes);

        Assert.Contains(copy, Assert.Throws<RaftStorageException>(_copies.Load).Message, StringComparison.Ordinal);
    }

    private Inspection Inspect()
    {
        var inspection = new Inspection(1, 0, new());
        _copies.Report(inspection);
        return inspection;
    }

    private string Keep(string? changes)
    {
        string copy = Directory.CreateDirectory($"{_log}.{Guid.NewGuid():N}-stray").FullName;
        if (changes is not null)
        {
            File.WriteAllText(Path.Combine(copy, "unverified-changes.json"), changes);
        }

        return copy;
    }
}
