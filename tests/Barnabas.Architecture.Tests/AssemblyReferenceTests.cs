using System.IO.Enumeration;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;

namespace Barnabas.Architecture.Tests;

/// <summary>Which assembly may know which: the table of docs/architecture.md, held against what was built.</summary>
public sealed class AssemblyReferenceTests
{
    private static readonly Dictionary<string, string[]> Allowed = new()
    {
        ["Protocol"] = [],
        ["Network"] = ["Protocol"],
        ["Storage"] = ["Protocol"],
        ["ObjectStores"] = ["Protocol", "Storage"],
        ["Raft"] = ["Protocol", "Storage"],
        ["ZooKeeper"] = ["Protocol", "Network", "Storage", "Raft"],
        ["Metadata"] = ["Protocol"],
        ["Coordination"] = ["Protocol"],
        ["Schemas"] = ["Protocol"],
        ["Broker"] = ["Protocol", "Network", "Storage", "Raft", "ZooKeeper", "Metadata", "Coordination", "Schemas"],
        ["Client"] = ["Protocol", "Network"],
        ["Client.Hosting"] = ["Protocol", "Network", "Client"],
        ["Client.Outbox"] = ["Protocol", "Network", "Client", "Client.Hosting"],
        ["Client.Schemas"] = ["Protocol", "Network", "Schemas", "Client"],
        ["Monitoring"] = ["Protocol", "Network", "Broker"],
        ["Operations"] = ["Protocol", "Network", "Metadata", "Schemas", "Client"],
        ["Console"] = ["Operations", "Monitoring", "Protocol", "Network", "Storage", "Raft", "ZooKeeper", "Metadata", "Coordination", "Schemas", "Broker", "Client"],
        ["Testing"] = ["Protocol", "Network", "Storage", "Raft", "ZooKeeper", "Metadata", "Coordination", "Schemas", "Broker", "Client"],
        ["Tools"] = ["Operations", "Protocol", "Network", "Metadata", "Schemas", "Client"],
        ["Cli"] = ["Protocol", "Network", "Storage", "ObjectStores", "Raft", "ZooKeeper", "Metadata", "Coordination", "Schemas", "Broker", "Client", "Client.Hosting", "Monitoring", "Operations", "Console", "Testing", "Tools"],
        ["Aspire.Hosting"] = ["Cli"],
    };

    /// <summary>The packages that each assembly uses, listed so that a new dependency of our users is a deliberate step. Any assembly may gain one.</summary>
    private static readonly Dictionary<string, string[]> AllowedPackages = new()
    {
        ["Protocol"] = ["K4os.Compression.LZ4", "Snappier", "System.IO.Hashing"],
        ["Network"] = ["Microsoft.Extensions.Logging.Abstractions"],
        ["Storage"] = ["Microsoft.Extensions.Logging.Abstractions", "System.IO.Hashing"],
        ["ObjectStores"] = ["AWSSDK.Core", "AWSSDK.S3", "Azure.*", "System.ClientModel"],
        ["Raft"] = ["Microsoft.Extensions.Logging.Abstractions"],
        ["ZooKeeper"] = ["Microsoft.Extensions.Logging.Abstractions"],
        ["Metadata"] = ["Microsoft.Extensions.Logging.Abstractions"],
        ["Coordination"] = ["Microsoft.Extensions.Logging.Abstractions", "System.IO.Hashing"],
        ["Schemas"] = ["Avro", "Newtonsoft.Json", "protobuf-net.Core", "protobuf-net.Reflection"],
        ["Broker"] = ["Microsoft.Extensions.Logging.Abstractions", "Microsoft.IdentityModel.JsonWebTokens", "Microsoft.IdentityModel.Tokens"],
        ["Client"] = ["Microsoft.Extensions.Logging.Abstractions"],
        ["Client.Hosting"] =
        [
            "Microsoft.Extensions.Configuration.Abstractions", "Microsoft.Extensions.DependencyInjection.Abstractions", "Microsoft.Extensions.Diagnostics.HealthChecks",
            "Microsoft.Extensions.Diagnostics.HealthChecks.Abstractions", "Microsoft.Extensions.Hosting.Abstractions", "Microsoft.Extensions.Logging.Abstractions", "Microsoft.Extensions.Options",
        ],
        ["Client.Outbox"] =
        [
            "Microsoft.EntityFrameworkCore", "Microsoft.EntityFrameworkCore.Relational", "Microsoft.Extensions.*.Abstractions", "Microsoft.Extensions.Diagnostics.HealthChecks", "Microsoft.Extensions.Options",
        ],
        ["Client.Schemas"] = ["Avro", "Google.Protobuf", "Microsoft.Extensions.Logging.Abstractions", "Newtonsoft.Json"],
        ["Monitoring"] = ["Microsoft.Extensions.Logging.Abstractions", "OpenTelemetry", "OpenTelemetry.Api", "OpenTelemetry.Exporter.OpenTelemetryProtocol", "Prometheus.NetStandard", "System.IO.Hashing"],
        ["Console"] =
        [
            "Microsoft.AspNetCore.*", "Microsoft.Extensions.Features", "Microsoft.Extensions.Logging.Abstractions", "Microsoft.Extensions.Options", "Microsoft.Extensions.Primitives",
            "Microsoft.IdentityModel.Protocols", "Microsoft.IdentityModel.Protocols.OpenIdConnect", "Microsoft.IdentityModel.Tokens",
        ],
        ["Operations"] = ["Microsoft.Extensions.Logging.Abstractions"],
        ["Testing"] = ["Microsoft.Extensions.Logging.Abstractions"],
        ["Tools"] = ["Microsoft.Extensions.Logging.Abstractions", "Sep", "Spectre.Console", "Spectre.Console.Ansi", "System.CommandLine", "System.IO.Hashing", "YamlDotNet"],
        ["Cli"] =
        [
            "Microsoft.Extensions.Logging", "Microsoft.Extensions.Logging.Abstractions", "Microsoft.Extensions.Logging.Console", "Microsoft.Extensions.Options",
            "System.CommandLine", "System.ServiceProcess.ServiceController",
        ],
    };

    private static IEnumerable<string> Names =>
        Directory.GetDirectories(Path.Combine(Repository.Root, "src")).Select(path => Path.GetFileName(path)["Barnabas.".Length..]);

    public static TheoryData<string> Projects() => [.. Names];

    /// <summary>The first tier does not build the package for Aspire.</summary>
    public static TheoryData<string> Assemblies() => [.. Names.Except(["Aspire.Hosting"])];

    [Theory]
    [MemberData(nameof(Assemblies))]
    public void An_assembly_knows_only_those_below_it(string name)
    {
        Assert.True(Allowed.ContainsKey(name), $"Barnabas.{name} is not in the table of docs/architecture.md");
        IEnumerable<string> known = References(name).Where(reference => reference.StartsWith("Barnabas.", StringComparison.Ordinal)).Select(reference => reference["Barnabas.".Length..]);
        Assert.Empty(known.Except(Allowed[name]));
    }

    [Theory]
    [MemberData(nameof(Assemblies))]
    public void An_assembly_uses_only_its_packages(string name)
    {
        // The shared framework's assemblies lie beside the core library; what is not there came in a package.
        string framework = Path.GetDirectoryName(typeof(object).Assembly.Location)!;
        IEnumerable<string> foreign = References(name).Where(reference => !reference.StartsWith("Barnabas.", StringComparison.Ordinal) && !File.Exists(Path.Combine(framework, reference + ".dll")));
        Assert.All(foreign, reference => Assert.Contains(AllowedPackages[name], allowed => FileSystemName.MatchesSimpleExpression(allowed, reference)));
    }

    [Theory]
    [MemberData(nameof(Projects))]
    public void A_project_refers_only_to_those_below_it(string name)
    {
        string project = Repository.Read($"src/Barnabas.{name}/Barnabas.{name}.csproj");
        IEnumerable<string> referred = System.Xml.Linq.XDocument.Parse(project).Descendants("ProjectReference")
            .Select(reference => Path.GetFileNameWithoutExtension(reference.Attribute("Include")!.Value.Replace('\\', '/'))["Barnabas.".Length..]);
        Assert.Empty(referred.Except(Allowed[name]));
    }

    private static IEnumerable<string> References(string name)
    {
        string path = Path.Combine(AppContext.BaseDirectory, name == "Cli" ? "barnabas.dll" : $"Barnabas.{name}.dll");
        Assert.True(File.Exists(path), $"{path} is not built: reference the project from Barnabas.Architecture.Tests");
        using PEReader file = new(File.OpenRead(path));
        MetadataReader metadata = file.GetMetadataReader();
        return [.. metadata.AssemblyReferences.Select(handle => metadata.GetString(metadata.GetAssemblyReference(handle).Name))];
    }
}
