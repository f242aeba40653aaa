using System.Diagnostics;
using System.Text;
using Barnabas.Schemas.Registry;
using Barnabas.Schemas.Rest;
using static Barnabas.Schemas.Tests.Registry.TestRegistry;

namespace Barnabas.Schemas.Tests.Registry;

public sealed class RegistryBoundsTests(ITestOutputHelper output)
{
    private readonly TestRegistry _registry = new();

    /// <summary>Allocations stand for the work, because they do not depend on the machine's load.</summary>
    [Fact]
    public void A_request_costs_about_the_same_in_a_large_registry()
    {
        int count = Tier.Choose(3000, 3000, 100_000);
        (string Method, string Target, string Body)[] requests =
        [
            ("GET", "/schemas/ids/5?subject=t5-value", ""),
            ("GET", "/schemas/ids/1?subject=t5-key", ""),
            ("GET", "/subjects/t5-value/versions/latest", ""),
            ("GET", "/subjects?limit=5", ""),
            ("GET", "/contexts", ""),
            ("POST", "/subjects/t5-value/versions", Body(Record("R5"))),
            ("POST", "/subjects/t5-value/versions", Body(Record("R5", "n:int=0"))),
            ("POST", "/subjects/new-key/versions", Body("\"string\"")),
            ("DELETE", "/subjects/t5-key", ""),
        ];
        Fill(2, 20);
        long[] small = [.. requests.Select(Cost)];
        var clock = Stopwatch.StartNew();
        Fill(20, count);
        output.WriteLine($"Replayed {_registry.Log.Count} records in {clock.Elapsed}.");
        Assert.All(requests.Zip(small), pair => Assert.InRange(Cost(pair.First), 0, 3 * pair.Second));
        Assert.Equal(1000, _registry.Get("/schemas?limit=2000").Json.AsArray().Count);
    }

    [Fact]
    public void The_cache_of_parsed_schemas_keeps_the_recently_used_ones_within_its_bound()
    {
        var cache = new SchemaCache(maxBytes: 20_000);
        var parser = new SchemaParser(cache);
        object Parse(int number) => parser.Parse(Catalog.Empty, new SchemaContent(".", SchemaContent.Avro, Record($"R{number}"), [], null, null));
        var (used, unused) = (Parse(0), Parse(1));
        for (int number = 2; number < 50; number++)
        {
            Parse(number);
            Assert.Same(used, Parse(0));
            Assert.InRange(cache.Bytes, 1, 20_000);
        }

        Assert.NotSame(unused, Parse(1));
    }

    [Fact]
    public void A_chain_of_references_is_bounded_and_a_cycle_ends()
    {
        for (int i = 1; i <= 200; i++)
        {
            string more = """, "schemaType":"JSON", """ + Reference($"r{i}", $"s{(i == 200 ? 199 : i + 1)}");
            _registry.Produce(TakeoverTests.Key($"s{i}", 1), TakeoverTests.Value($"s{i}", 1, i, "{}", more: more));
        }

        Assert.Contains("at most 100 deep", _registry.Post("n", "{}", """ "schemaType":"JSON", """ + Reference("r", "s1")).Text);
        _registry.Register("n", "{}", """ "schemaType":"JSON", """ + Reference("r", "s198"));
    }

    [Fact]
    public void A_list_of_large_schemas_has_to_be_fetched_in_pages()
    {
        string schema = new('x', 1 << 20);
        for (int version = 1; version <= 70; version++)
        {
            _registry.Produce(TakeoverTests.Key("s", version), TakeoverTests.Value("s", version, 1, schema));
        }

        Assert.Equal(422, _registry.Decide("GET", "/schemas").Response.Status);
        Assert.Equal(200, _registry.Decide("GET", "/schemas?offset=68&limit=2").Response.Status);
    }

    [Fact]
    public void A_search_by_metadata_parses_it_once_however_many_keys_it_has()
    {
        _registry.Register("s", "\"int\"", $$$""" "metadata":{"properties":{"k":"v","large":"{{{new string('x', 100_000)}}}"}} """);
        long Search(int keys) => Cost(("GET", "/subjects/s/metadata?" + string.Concat(Enumerable.Repeat("key=k&value=v&", keys)), ""));
        Assert.InRange(Search(100), 0, 2 * Search(1));
    }

    [Theory]
    [InlineData("POST", "/subjects/s/versions")]
    [InlineData("POST", "/subjects/s")]
    [InlineData("POST", "/compatibility/subjects/s/versions")]
    [InlineData("GET", "/schemas?format=resolved")]
    public void A_request_that_works_through_stored_schemas_ends_when_its_call_has_timed_out(string method, string target)
    {
        _registry.Register("s", Record("A"));
        var request = new RegistryRequest(method, target, Encoding.UTF8.GetBytes(Body(Record("A", "n:int=0"))));
        var decision = new RegistryApi("cluster-1").Decide(_registry.State, request, FullAccess.Instance, new CancellationToken(canceled: true));
        Assert.Equal((500, 0, false), (decision.Response.Status, decision.Records.Count, decision.SafeWhenBehind));
    }

    [Fact]
    public void The_cache_counts_the_subschemas_of_a_short_text()
    {
        var cache = new SchemaCache();
        string text = $$"""{"anyOf":[{{string.Join(',', Enumerable.Repeat("{}", 1000))}}]}""";
        new SchemaParser(cache).Parse(Catalog.Empty, new SchemaContent(".", SchemaContent.Json, text, [], null, null));

        Assert.InRange(cache.Bytes, 400_000, 1_000_000);
    }

    private void Fill(int from, int to)
    {
        for (int id = from; id < to; id++)
        {
            _registry.Produce(TakeoverTests.Key($"t{id}-key", 1), TakeoverTests.Value($"t{id}-key", 1, 1, "\"string\""));
            _registry.Produce(TakeoverTests.Key($"t{id}-value", 1), TakeoverTests.Value($"t{id}-value", 1, id, Record($"R{id}")));
        }
    }

    private long Cost((string Method, string Target, string Body) request)
    {
        Assert.Equal(200, _registry.Decide(request.Method, request.Target, request.Body).Response.Status);
        long before = GC.GetAllocatedBytesForCurrentThread(), start = Stopwatch.GetTimestamp();
        _registry.Decide(request.Method, request.Target, request.Body);
        var (bytes, elapsed) = (GC.GetAllocatedBytesForCurrentThread() - before, Stopwatch.GetElapsedTime(start));
        output.WriteLine($"{request.Method} {request.Target}: {bytes} bytes, {elapsed.TotalMicroseconds} µs");
        return bytes;
    }
}
