using Barnabas.Broker.Checks;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Metadata;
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
    public void Cleanup_is_paused_and_reported_until_the_last_copy_is_deleted()
    {
        string[] copies = [Keep(Changes), Keep(changes: "")];

        // The copy of recover-quorum is no problem, and nothing may advise deleting it.
        Keep(changes: null);
        _copies.Load();
        Directory.Delete(copies[0], recursive: true);
        _copies.ReleaseDeleted();

        Assert.True(_current.IsCleanupPaused);
        var problem = Assert.Single(Inspect().Problems);
        Assert.Contains(copies[1], problem.Text, StringComparison.Ordinal);

        Directory.Delete(copies[1], recursive: true);
        _copies.ReleaseDeleted();

        Assert.False(_current.IsCleanupPaused);
        Assert.Empty(Inspect().Problems);
    }

    [Theory]
    [InlineData("__cluster_metadata-0")]
    [InlineData("unmounted")]
    public void A_copy_that_vanishes_together_with_the_log_still_pauses_the_cleanup(string newName)
    {
        string copy = Keep(Changes);
        _copies.Load();

        Directory.Delete(_log);
        Directory.Move(copy, _home.Combine(newName));
        _copies.ReleaseDeleted();

        Assert.True(_current.IsCleanupPaused);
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
