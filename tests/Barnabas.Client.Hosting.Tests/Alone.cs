namespace Barnabas.Client.Hosting.Tests;

/// <summary>Tests that change or depend on the state of the whole process, and so run while no other test does.</summary>
[CollectionDefinition(DisableParallelization = true)]
public sealed class Alone;
