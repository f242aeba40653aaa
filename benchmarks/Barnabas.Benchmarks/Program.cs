using Barnabas.Benchmarks;
using BenchmarkDotNet.Running;

if (args is ["codecs"])
{
    CodecComparison.Run();
    return;
}

if (args is ["schemas"])
{
    await SchemaCosts.RunAsync();
    return;
}

if (args is ["tiering", .. var options])
{
    Environment.ExitCode = await TieringCosts.RunAsync(options);
    return;
}

BenchmarkSwitcher.FromAssembly(typeof(ScenarioBenchmark).Assembly).Run(args);
