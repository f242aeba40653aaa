using Barnabas.Client.Producing;
using Microsoft.Extensions.Configuration;

namespace Barnabas.Client.Hosting.Tests.Registration;

/// <summary>Microsoft's binder calls every setter, also for the keys that the configuration lacks.</summary>
public sealed class BoundProducerOptionsTests
{
    [Fact]
    public void Keys_that_are_missing_stay_unset()
    {
        ProducerOptions bound = Section(("BootstrapServers", "a:1"), ("Retries", "0"), ("RequestTimeoutMs", "200000")).Get<ProducerOptions>()!;

        Assert.False(bound.IsLingerSet || bound.IsBatchSizeSet || bound.IsDeliveryTimeoutSet || bound.IsIdempotent);
        Assert.Equal(200_005, bound.EffectiveDeliveryTimeoutMs);
    }

    [Fact]
    public void Keys_that_are_given_with_their_defaults_are_set()
    {
        IConfiguration section = Section(("LingerMs", "5"), ("BatchSize", "16384"), ("DeliveryTimeoutMs", "120000"), ("EnableIdempotence", "true"));

        ProducerOptions bound = section.Get<ProducerOptions>()!;

        Assert.True(bound is { IsLingerSet: true, IsBatchSizeSet: true, IsDeliveryTimeoutSet: true, IsIdempotenceAsked: true });
    }

    [Fact]
    public void Binding_keeps_what_an_instance_has_set()
    {
        var options = new ProducerOptions { LingerMs = 5 };

        Section(("BootstrapServers", "a:1")).Bind(options);

        Assert.True(options is { IsLingerSet: true, IsBatchSizeSet: false });
    }

    private static IConfiguration Section(params (string Key, string? Value)[] pairs) =>
        new ConfigurationBuilder().AddInMemoryCollection(pairs.ToDictionary()).Build();
}
