namespace Barnabas.Client.Tests;

/// <summary>Tests that run one at a time, so that their clocks can set <see cref="Testing.Time.ManualTime.RunsAlone"/>.</summary>
[CollectionDefinition(DisableParallelization = true)]
public sealed class OnManualClock;
