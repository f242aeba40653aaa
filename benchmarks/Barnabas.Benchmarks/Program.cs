using Barnabas.Benchmarks;
using BenchmarkDotNet.Running;

if (args is ["codecs"])
{
    CodecComparison.Run();
    return;
}

BenchmarkSwitcher.FromAssembly(typeof(ScenarioBenchmark).Assembly).Run(args);
