using System.Net;
using System.Text.Json.Nodes;
using Barnabas.Broker.Auditing;
using Barnabas.Broker.Requests;

namespace Barnabas.Broker.Tests.Auditing;

public sealed class AuditTableTests
{
    private const long IntervalMs = 60_000;

    private readonly AuditTable _table = new(IntervalMs, maxBytes: 100_000);

    [Fact]
    public void The_first_access_is_due_at_once_and_its_repeats_share_a_line_after_the_interval()
    {
        Read("ann", "orders", timeMs: 1);
        Assert.Equal(1, Assert.Single(_table.Take(0, 10)).Count);

        Read("ann", "orders", timeMs: 2);
        Read("ann", "orders", timeMs: 3);
        Assert.Empty(_table.Take(IntervalMs - 1, 10));
        AuditLine line = Assert.Single(_table.Take(IntervalMs, 10));
        Assert.Equal((2, 2, 3), (line.Count, line.FirstMs, line.Latest.TimeMs));

        Assert.Empty(_table.Take(2 * IntervalMs, 10));
        Read("ann", "orders");
        Assert.Single(_table.Take(2 * IntervalMs, 10));
    }

    [Fact]
    public void A_flood_is_counted_hides_nobody_else_and_gives_its_memory_back()
    {
        for (int round = 0; round < 2; round++)
        {
            long nowMs = round * IntervalMs;
            for (int i = 0; i < 10_000; i++)
            {
                Read("flood", $"topic-{i}");
            }

            Read("ann", "orders");

            Assert.Equal(["flood", "ann"], _table.Take(nowMs, 2).Select(static line => line.Key.Principal));
            int kept = 1 + _table.Take(nowMs, 10_000).Count;
            Assert.InRange(kept, 50, 62);
            Assert.Equal((10_000 - kept, "flood"), _table.TakeDropped());
            Assert.Empty(_table.Take(nowMs + IntervalMs, 10_000));
        }
    }

    [Fact]
    public void Failed_logins_from_many_addresses_leave_room_for_readers()
    {
        for (int i = 0; i < 10_000; i++)
        {
            string host = $"fd00::{i}";
            _table.Add(new AuditKey("SASL_SSL", null, host, AuditKey.Login, false), default, host);
        }

        Read("ann", "orders");

        Assert.Contains(_table.Take(0, 10_000), static line => line.Key.Principal == "ann");
    }

    [Fact]
    public async Task No_access_is_lost_while_entries_are_forgotten()
    {
        Task reading = Task.WhenAll(Enumerable.Range(0, 2).Select(_ => Task.Run(() =>
        {
            for (int i = 0; i < 50_000; i++)
            {
                Read("ann", "orders");
            }
        })));
        long counted = 0;
        long nowMs = 0;
        while (!reading.IsCompleted)
        {
            counted += _table.Take(nowMs += IntervalMs, 10).Sum(static line => line.Count);
        }

        await reading;
        _table.EndAllIntervals();
        Assert.Equal(100_000, counted + _table.Take(nowMs, 10).Sum(static line => line.Count));
    }

    [Fact]
    public void Any_text_stays_text_in_one_short_line()
    {
        const string Text = "\"},\n{\\ \u001b\u2028é";
        var key = new AuditKey("PLAINTEXT", Text, "127.0.0.1", "Read", false) { Resource = "\ud800" + new string('x', 30_000) };

        string line = AuditJson.Of(new AuditLine(key, 1, 0, new AuditDetails(0, "Fetch", Text)), nodeId: 1);

        Assert.Matches(@"\A[ -~]{1,1200}\z", line);
        Assert.Equal(Text, (string?)JsonNode.Parse(line)!["actor"]!["user"]!["name"]);
    }

    [Fact]
    public void A_repeated_access_allocates_nothing()
    {
        var audit = new AccessAudit(1, IntervalMs, TimeProvider.System, new LogLines());
        var client = new ClientConnection("PLAINTEXT", new IPEndPoint(IPAddress.Loopback, 1));
        audit.Note(client, Right.WriteTopic, "orders", isAllowed: true, "Produce", "test");

        long before = GC.GetAllocatedBytesForCurrentThread();
        for (int i = 0; i < 100_000; i++)
        {
            audit.Note(client, Right.WriteTopic, "orders", isAllowed: true, "Produce", "test");
        }

        Assert.Equal(0, (GC.GetAllocatedBytesForCurrentThread() - before) / 100_000);
    }

    private void Read(string user, string topic, long timeMs = 0)
    {
        var key = new AuditKey("PLAINTEXT", user, "127.0.0.1", "Read", true) { Resource = topic };
        var details = new AuditDetails(timeMs, "Fetch", null);
        if (!_table.TryCount(key, details))
        {
            _table.Add(key, details, user);
        }
    }
}
