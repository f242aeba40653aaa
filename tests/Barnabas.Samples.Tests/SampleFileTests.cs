using Barnabas.Samples.Tests.Compilation;

namespace Barnabas.Samples.Tests;

public sealed class SampleFileTests
{
    private const int MostLines = 80;

    public static TheoryData<string> Names() => [.. Sample.Names];

    [Theory]
    [MemberData(nameof(Names))]
    public void A_sample_compiles_without_warnings_is_short_and_is_listed(string name)
    {
        Assert.NotEmpty(Sample.Assembly(name));
        string source = Sample.Source(name);
        Assert.InRange(source.Count(static character => character == '\n'), 1, MostLines - 1);
        Assert.Contains($"//     dotnet run samples/{name}.cs", source);
        Assert.Contains($"({name}.cs)", Repository.Read("samples/README.md"));
    }
}
