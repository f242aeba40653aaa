using Barnabas.Storage.Tiering.Stores;
using Barnabas.Threading;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Storage.Tests.Tiering.Stores;

public sealed class SimulatedStoreTests : ObjectStoreContract
{
    private readonly SimulatedStore _store = new();

    [Fact]
    public async Task A_call_that_failed_may_take_effect_at_once_or_later()
    {
        var clock = new FakeTimeProvider();
        var store = new SimulatedStore(Threads.System, clock) { Outcome = static (_, key) => Enum.Parse<StoreOutcome>(key) };
        foreach (string key in new[] { "Fail", "FailAfterEffect", "ApplyLate" })
        {
            await FailsAsync(StoreFault.Unavailable, PutAsync(store, key, "x"));
        }

        Assert.Equal(["FailAfterEffect"], store.Keys);
        clock.Advance(store.MaxLateness);
        Assert.Equal(["ApplyLate", "FailAfterEffect"], store.Keys);
    }

    private protected override Task<IObjectStore> OpenAsync() =>
        Task.FromResult<IObjectStore>(new TimedStore(new PrefixedStore(_store, Prefix), Threads.System, TimeProvider.System));
}
