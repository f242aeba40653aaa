using Mono.Cecil;

namespace Barnabas.Samples.EndToEnd.Tests.Releases;

/// <summary>Finds what a compiled assembly uses and today's assemblies lack, also in code that no test runs. Stateless.</summary>
internal static class MissingMembers
{
    public static string[] Of(byte[] assembly, Predicate<string> isOfToday)
    {
        using var resolver = new DefaultAssemblyResolver();
        resolver.AddSearchDirectory(AppContext.BaseDirectory);
        using var module = ModuleDefinition.ReadModule(new MemoryStream(assembly), new ReaderParameters { AssemblyResolver = resolver });
        var types = module.GetTypeReferences().Where(type => isOfToday(type.Scope.Name) && type.Resolve() is null);
        var members = module.GetMemberReferences()
            .Where(member => member.DeclaringType is { IsArray: false, Scope: AssemblyNameReference owner } && isOfToday(owner.Name))
            .Where(static member => member.Resolve() is null or MethodDefinition { IsPrivate: true } or FieldDefinition { IsPrivate: true });
        return [.. types.Concat(members).Select(missing => $"{module.Name} uses {missing.FullName}")];
    }
}
