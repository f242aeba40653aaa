namespace Barnabas.Client.Tests;

/// <summary>Tests whose clock moves when the client is at rest. They run one at a time, because only then is the owner of all queued work known.</summary>
[CollectionDefinition(DisableParallelization = true)]
public sealed class OnManualClock;
