using System.Text;
using Barnabas.Memory;
using Barnabas.Operations.Decoding;
using Barnabas.Protocol.Records;
using Barnabas.Schemas.Rest;
using Barnabas.Testing.Time;
using Barnabas.Threading;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Records;

public sealed class TopicSchemasTests
{
    private readonly List<string> _calls = [];

    [Fact]
    public void Bytes_that_only_look_like_ids_cause_few_look_ups_and_hide_no_schema_of_the_topic()
    {
        var schemas = Over(target => target switch
        {
            "/schemas/ids/7?subject=orders-key" or "/schemas/ids/8?subject=orders-value" => (200, """{"schema":"\"string\""}"""),
            "/schemas?deleted=true&subjectPrefix=orders-key" => (200, """[{"id":7}]"""),
            _ => (404, """{"error_code":40403,"message":"Schema not found"}"""),
        });

        Assert.All(Enumerable.Range(1000, 5000), id => Assert.NotNull(schemas.Find(new(id), isKey: true).Fault));

        Assert.Equal(TopicSchemas.MaxMisses + 1, _calls.Count);
        Assert.Contains("not looked up", schemas.Find(new(9), isKey: true).Fault);
        Assert.NotNull(schemas.Find(new(7), isKey: true).Parsed);
        Assert.NotNull(schemas.Find(new(8), isKey: false).Parsed);
    }

    [Fact]
    public void Keys_and_values_get_the_schema_that_an_id_has_in_their_own_subject()
    {
        var schemas = Over(target => target switch
        {
            "/schemas/ids/1?subject=orders-value" => (200, """{"schema":"\"long\""}"""),
            "/schemas/ids/1/versions?deleted=true&subject=orders-value" =>
                (200, """[{"subject":":.prod:a","version":1},{"subject":":.prod:orders-value","version":3}]"""),
            _ => (200, """{"schema":"\"string\""}"""),
        });

        Assert.Equal("\"string\"", schemas.Find(new(1), isKey: true).Parsed!.Text);
        var value = schemas.Find(new(1), isKey: false);
        Assert.Equal("\"long\"", value.Parsed!.Text);
        Assert.Equal(new TopicSchemas.Origin(":.prod:orders-value", 3, 1), schemas.OriginOf(value, isKey: false));
    }

    [Theory]
    [InlineData(404, """{"error_code":40403,"message":"Schema not found"}""", "no such schema")]
    [InlineData(403, """{"error_code":40301,"message":"Denied"}""", "You may not read schema 7")]
    [InlineData(200, """{"schema":"{"}""", "Schema 7 cannot be parsed")]
    public void A_failed_look_up_says_why_and_is_not_repeated(int status, string body, string fault)
    {
        var schemas = Over(_ => (status, body));
        Assert.Contains(fault, schemas.Find(new(7), isKey: false).Fault);
        Assert.Contains(fault, schemas.Find(new(7), isKey: false).Fault);
        Assert.Single(_calls);
    }

    [Fact]
    public void A_registry_that_is_down_is_asked_once()
    {
        var schemas = Over(_ => (503, """{"error_code":50004,"message":"No leader."}"""));
        Assert.All([1, 2, 3], id => Assert.Equal("The schema registry is unavailable. No leader.", schemas.Find(new(id), isKey: false).Fault));
        Assert.Single(_calls);
    }

    [Fact]
    public void A_registry_that_hangs_holds_a_page_up_once()
    {
        var time = new ManualTime();
        var schemas = new TopicSchemas(HangAsync, "orders", time, default);
        Assert.All([1, 2, 3], id => Assert.Contains("has not responded", schemas.Find(new(id), isKey: false).Fault));
        Assert.Equal(TimeSpan.FromMinutes(1), schemas.Waited);

        Task<RegistryResponse> HangAsync(RegistryRequest request, CancellationToken cancellation)
        {
            time.Advance(TimeSpan.FromMinutes(1));
            return new TaskCompletionSource<RegistryResponse>().Task.WaitAsync(cancellation);
        }
    }

    [Fact]
    public void A_search_stops_in_the_middle_of_a_batch_that_takes_too_long_to_decode()
    {
        using var batch = new RecordBatchBuilder();
        for (int count = 0; count < 100; count++)
        {
            batch.Append(0, null, SchemaSamples.Framed(7, "02"), []);
        }

        var view = new RecordView(Over(_ => (200, """{"schema":"\"int\""}"""), new SlowTime()));
        var failure = Assert.Throws<InvalidRecordsException>(() =>
        {
            using var records = BatchRecords.Open(batch.ToArray(), 1 << 20);
            foreach (ref readonly var record in records)
            {
                view.MoveTo(record);
                Assert.True(view.Value.IsDecoded);
            }
        });
        Assert.Contains("up to offset 5 has taken more than 5 s", failure.Message);
    }

    [Fact]
    public void Parsed_schemas_stay_within_the_memory_budget()
    {
        using var lease = new MemoryBudget(100_000, Threads.System, TimeProvider.System).Open("User:ann", MemoryUse.Console);
        var schemas = Over(_ => (200, """{"schema":"\"int\""}"""), memory: lease);

        var refused = Enumerable.Range(1, 100).Select(id => schemas.Find(new(id), isKey: false)).First(schema => schema.Parsed is null);

        Assert.Contains("memory budget", refused.Fault);
        Assert.InRange(lease.Bytes, 30_000, 50_000);
        schemas.Release();
        Assert.Equal(0, lease.Bytes);
    }

    private TopicSchemas Over(Func<string, (int Status, string Body)> respond, TimeProvider? time = null, MemoryLease? memory = null) => new(
        (request, _) =>
        {
            _calls.Add(request.Target);
            var (status, body) = respond(request.Target);
            return Task.FromResult(new RegistryResponse(status, Encoding.UTF8.GetBytes(body)));
        },
        "orders",
        time ?? TimeProvider.System,
        default)
    {
        Memory = memory,
    };

    /// <summary>A second passes between any two readings.</summary>
    private sealed class SlowTime : TimeProvider
    {
        private long _seconds;

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => _seconds++;
    }
}
