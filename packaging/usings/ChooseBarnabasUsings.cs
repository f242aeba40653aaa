// MSBuild compiles this file in the user's build, against .NET Standard 2.0. Visual Studio's MSBuild runs it on .NET Framework.
using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using Microsoft.Build.Framework;

/// <summary>
/// Chooses the namespaces that a project can import globally without making a name ambiguous. A namespace is left out if the project mentions one of its type
/// names, and also imports another namespace with that name, such as Confluent.Kafka, System.Data or one of its own.
/// </summary>
public sealed class ChooseBarnabasUsings : Microsoft.Build.Utilities.Task
{
    private static readonly Regex Comment = new Regex(@"^[ \t]*//.*", RegexOptions.Multiline);
    private static readonly Regex Word = new Regex(@"\w+");
    private static readonly Regex Import = new Regex(@"\busing\s+(?:static\s+)?(?:global::)?([\w.]+)(?=\s*[;<]|[ \t]*\r?$)", RegexOptions.Multiline);
    private static readonly Regex Namespace = new Regex(@"\bnamespace\s+([\w.]+)");
    private static readonly Regex Declaration = new Regex(@"\b(?:class|struct|interface|enum|record)\s+(?=(\w+))|\bdelegate\s[^;(]*?(\w+)\s*(?:<[^(]*>)?\s*\(");

    [Required]
    public string[] Namespaces { get; set; }

    public string[] Imported { get; set; } = new string[0];

    public string[] Sources { get; set; } = new string[0];

    public string[] References { get; set; } = new string[0];

    [Output]
    public string[] Chosen { get; set; }

    public override bool Execute()
    {
        var imported = new HashSet<string>(Imported);
        var words = new HashSet<string>();
        var types = References.SelectMany(TypesOf).ToList();
        foreach (string path in Sources.Where(File.Exists))
        {
            string text = Comment.Replace(File.ReadAllText(path), "");
            words.UnionWith(Word.Matches(text).Cast<Match>().Select(match => match.Value));
            imported.UnionWith(Import.Matches(text).Cast<Match>().Select(match => match.Groups[1].Value));
            types.AddRange(DeclaredIn(text));
        }

        var byNamespace = types.ToLookup(type => type.Namespace, type => type.Name);
        var others = types.Where(type => words.Contains(type.Name) && !Namespaces.Contains(type.Namespace) && imported.Contains(type.Namespace))
            .ToLookup(type => type.Name, type => type.Namespace);
        var chosen = new List<string>();
        foreach (string ours in Namespaces.Where(byNamespace.Contains).Except(Imported))
        {
            string name = byNamespace[ours].FirstOrDefault(others.Contains);
            if (name == null)
            {
                chosen.Add(ours);
                continue;
            }

            // Not a warning, which many projects turn into an error.
            Log.LogMessage(MessageImportance.High, "{0} is not an implicit using, because {1} also has the type {2}.", ours, others[name].First(), name);
        }

        Chosen = chosen.ToArray();
        return true;
    }

    /// <summary>Types in the global namespace are left out, because they win over any import.</summary>
    private static IEnumerable<(string Namespace, string Name)> DeclaredIn(string text)
    {
        string[] names = Declaration.Matches(text).Cast<Match>().Select(match => match.Groups[1].Value + match.Groups[2].Value).ToArray();
        return from Match space in Namespace.Matches(text) from name in names select (space.Groups[1].Value, name);
    }

    /// <summary>
    /// Reads an assembly's public types from its TypeDef table (ECMA-335, II.24), because an inline task cannot reference System.Reflection.Metadata.
    /// </summary>
    private static IEnumerable<(string Namespace, string Name)> TypesOf(string path)
    {
        byte[] file = File.ReadAllBytes(path);
        int Short(int at) => BitConverter.ToUInt16(file, at);
        int Int(int at) => BitConverter.ToInt32(file, at);
        string Text(int at) => Encoding.UTF8.GetString(file, at, Array.IndexOf(file, (byte)0, at) - at);

        int pe = Int(0x3C), optionalHeader = pe + 24, sections = optionalHeader + Short(pe + 20);
        int OffsetOf(int address) => Enumerable.Range(0, Short(pe + 6)).Select(index => sections + (40 * index))
            .Where(section => Int(section + 12) <= address).Select(section => address - Int(section + 12) + Int(section + 20)).Last();
        int cliHeader = Int(optionalHeader + (Short(optionalHeader) == 0x10B ? 208 : 224));
        if (cliHeader == 0)
        {
            yield break;
        }

        int root = OffsetOf(Int(OffsetOf(cliHeader) + 8)), position = root + 20 + Int(root + 12), tables = 0, strings = 0;
        for (int left = Short(position - 2); left > 0; left--)
        {
            string stream = Text(position + 8);
            tables = stream == "#~" ? root + Int(position) : tables;
            strings = stream == "#Strings" ? root + Int(position) : strings;
            position += 8 + ((stream.Length + 4) & ~3);
        }

        if (tables == 0)
        {
            yield break;
        }

        int[] rows = new int[64];
        position = tables + 24;
        foreach (int table in Enumerable.Range(0, 64).Where(table => ((BitConverter.ToInt64(file, tables + 8) >> table) & 1) != 0))
        {
            rows[table] = Int(position);
            position += 4;
        }

        const int Module = 0, TypeRef = 1, TypeDef = 2, Field = 4, Method = 6, ModuleRef = 26, TypeSpec = 27, AssemblyRef = 35, Visibility = 7, Public = 1;
        int IndexSize(int tagBits, params int[] of) => of.Max(table => rows[table]) < 1 << (16 - tagBits) ? 2 : 4;
        int stringSize = (file[tables + 6] & 1) == 0 ? 2 : 4, guidSize = (file[tables + 6] & 2) == 0 ? 2 : 4;
        string StringAt(int at) => Text(strings + (stringSize == 2 ? Short(at) : Int(at)));
        position += rows[Module] * (2 + stringSize + (3 * guidSize));
        position += rows[TypeRef] * (IndexSize(2, Module, ModuleRef, AssemblyRef, TypeRef) + (2 * stringSize));
        int rowSize = 4 + (2 * stringSize) + IndexSize(2, TypeDef, TypeRef, TypeSpec) + IndexSize(0, Field) + IndexSize(0, Method);
        for (int row = 0; row < rows[TypeDef]; row++, position += rowSize)
        {
            if ((Int(position) & Visibility) == Public)
            {
                yield return (StringAt(position + 4 + stringSize), StringAt(position + 4).Split('`')[0]);
            }
        }
    }
}
