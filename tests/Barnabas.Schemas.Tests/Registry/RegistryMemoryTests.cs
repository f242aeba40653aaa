using Barnabas.Memory;
using Barnabas.Schemas.Registry;
using Barnabas.Threading;
using static Barnabas.Schemas.Tests.Registry.TakeoverTests;
using static Barnabas.Schemas.Tests.Registry.TestRegistry;

namespace Barnabas.Schemas.Tests.Registry;

public sealed class RegistryMemoryTests
{
    private readonly MemoryBudget _budget = MemoryBudget.OfHeap(8 << 20, Threads.System, TimeProvider.System);
    private readonly RegistryMemory _memory;
    private readonly TestRegistry _registry;

    public RegistryMemoryTests()
    {
        _memory = new RegistryMemory(_budget);
        _registry = new TestRegistry(_memory) { CallMemory = new CallMemory(_budget, "User:alice") };
    }

    [Fact]
    public void Versions_share_their_text_and_one_topic_cannot_fill_the_registry()
    {
        _registry.Register("orders-value", Large(0));
        var refusal = FirstRefusal(n => _registry.Post("orders-value", "", $$$""" "metadata":{"properties":{"build":"{{{n}}}"}} """));

        Assert.Equal(42209, refusal.Code);
        Assert.Contains("topic 'orders'", refusal.Text);
        Assert.Same(_registry.State.Catalog.WithId(".", 1).First!.Content.Text, _registry.State.Catalog.WithId(".", 2).First!.Content.Text);
        Assert.Equal(42209, _registry.Post("orders-key", Large(1)).Code);
        Assert.Equal(200, _registry.Post("users-value", Large(1)).Code);
    }

    [Theory]
    [InlineData("POST", "/subjects/#/versions", """{"schema":"\"int\""}""")]
    [InlineData("PUT", "/config/#", """{"compatibility":"NONE"}""")]
    [InlineData("PUT", "/mode/#", """{"mode":"READONLY"}""")]
    public void Everything_that_is_stored_counts(string method, string target, string body)
    {
        var refusal = FirstRefusal(n => _registry.Call(method, target.Replace("#", $"{n}".PadLeft(1000, 's')), body));

        Assert.Contains($"allows {_memory.MaxStoredBytes}", refusal.Text);
        Assert.Equal(_registry.State.Bytes, _budget.Holdings().Single(held => held.Use == MemoryUse.Registry).Bytes);
    }

    [Fact]
    public void A_registry_above_its_limit_loads_and_serves_and_can_be_emptied()
    {
        Load(60);
        Assert.True(_registry.State.Bytes > _budget.LimitOf(BudgetPool.State));
        Assert.True(_budget.HasRoom("User:bob", MemoryUse.Groups, 100_000));
        Assert.Equal(60, _registry.Register("s", Large(60)));
        Assert.Equal(42209, _registry.Post("t", Record("T")).Code);

        using (UseUpWork())
        {
            _registry.Purge("/subjects/s/versions/1");
            _registry.Purge("/subjects/s");
        }

        Assert.Equal(0, _registry.State.Catalog.Size.Bytes);
        Assert.Equal(61, _registry.Register("t", Record("T")));
    }

    [Fact]
    public void Lists_and_parsing_reserve_before_they_allocate()
    {
        _registry.Register("small", Record("A"));
        Load(60);
        Assert.Equal(42209, _registry.Get("/schemas").Code);

        int length = _registry.Get("/schemas?limit=10").Succeeded().Text.Length;
        Assert.Equal(length, _budget.UsedOf(BudgetPool.Work));
        _registry.Get("/schemas/types").Succeeded();
        Assert.Equal(0, _budget.UsedOf(BudgetPool.Work));

        using var others = UseUpWork();
        long before = GC.GetAllocatedBytesForCurrentThread();
        Assert.Equal(50301, _registry.Get("/schemas?limit=10").Code);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, length);
        Assert.Contains("memory budget", _registry.Post("t", Record("T"), Reference("R", "s", 2)).Text);
        Assert.Equal(200, _registry.Get("/schemas/ids/1?subject=small").Code);
    }

    [Fact]
    public void Ten_thousand_schemas_of_4_kB_fit_with_a_heap_of_1_GiB()
    {
        int count = Tier.Choose(100, 100, 10_000);
        var registry = new TestRegistry(new RegistryMemory(MemoryBudget.OfHeap((1L << 30) / 10_000 * count, Threads.System, TimeProvider.System)));

        Assert.All(Enumerable.Range(1, count), id => Assert.Equal(id, registry.Register($"topic-{id}-value", Large(id, 4000))));
    }

    private static string Large(int number, int length = 20_000) =>
        $$"""{"type":"record","name":"R","doc":"{{number}}{{new string('x', length)}}","fields":[]}""";

    private static Reply FirstRefusal(Func<int, Reply> call) => Enumerable.Range(0, 1000).Select(call).First(reply => reply.Status != 200);

    private void Load(int count)
    {
        for (int id = 1; id <= count; id++)
        {
            _registry.Produce(Key("s", id), Value("s", id, id, Large(id)));
        }
    }

    private MemoryLease UseUpWork()
    {
        var lease = _budget.Open("User:bob", MemoryUse.Requests);
        lease.ForceGrow(_budget.LimitOf(BudgetPool.Work));
        return lease;
    }
}
