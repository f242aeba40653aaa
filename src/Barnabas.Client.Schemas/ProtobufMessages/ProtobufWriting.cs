using System.Buffers;
using System.Collections.Concurrent;
using Barnabas.Client.Schemas.Registry;
using Barnabas.Schemas.Languages;
using Barnabas.Schemas.Remote;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Indexes = Barnabas.Schemas.Wire.MessageIndexes;

namespace Barnabas.Client.Schemas.ProtobufMessages;

/// <summary>Writes Protobuf. The schema is the message's whole file, and each file that it imports is a subject of that name. Thread-safe.</summary>
internal sealed class ProtobufWriting<T> : IWritingFormat<T>
    where T : class, IMessage
{
    private readonly ConcurrentDictionary<MessageDescriptor, Local> _schemas = new();

    public SchemaType Type => SchemaType.Protobuf;

    public LocalSchema<T> SchemaOf(T value) => _schemas.GetOrAdd(value.Descriptor, static message => new(message));

    public LocalSchema<T> Restore(string[] saved)
    {
        FileDescriptor file = FileDescriptor.BuildFromByteStrings(saved.Skip(1).Select(ByteString.FromBase64))[^1];
        return new Local(WithNested(file.MessageTypes).First(message => message.FullName == saved[0]));

        static IEnumerable<MessageDescriptor> WithNested(IList<MessageDescriptor> messages) =>
            messages.SelectMany(static message => WithNested(message.NestedTypes).Prepend(message));
    }

    private sealed class Local(MessageDescriptor message) : LocalSchema<T>
    {
        public override string RecordName => message.FullName;

        public override byte[] MessageIndexes => Indexes.Encode(ProtobufFiles.MessagesOf(message.File.ToProto())[ProtobufFiles.NameOf(message)]);

        public override string[] Saved =>
        [
            message.FullName,
            .. AllImportsOf(message.File, static file => file.Dependencies).Append(message.File).Select(static file => file.SerializedData.ToBase64()),
        ];

        public override void Write(T value, IBufferWriter<byte> target) => value.WriteTo(target);

        public override async Task<SchemaSource> DescribeAsync(RegistryConnection registry, CancellationToken cancellation)
        {
            Dictionary<FileDescriptor, SchemaSource.Reference> references = [];
            foreach (FileDescriptor file in AllImportsOf(message.File, ImportsOf))
            {
                SchemaSource source = SourceOf(file);
                if (registry.Options.AutoRegisterSchemas)
                {
                    await registry.Client.RegisterAsync(file.Name, source, registry.Options.NormalizeSchemas, cancellation).ConfigureAwait(false);
                }

                RemoteVersion found =
                    await registry.Client.LookUpAsync(file.Name, source, registry.Options.NormalizeSchemas, cancellation).ConfigureAwait(false);
                references[file] = new(file.Name, file.Name, found.Version);
            }

            return SourceOf(message.File);

            SchemaSource SourceOf(FileDescriptor file) =>
                new(SchemaType.Protobuf, file.SerializedData.ToBase64(), [.. ImportsOf(file).Select(import => references[import])]);
        }

        public override (byte[] MessageIndexes, PayloadConversion? Convert) AdaptTo(RemoteSchema latest)
        {
            if (!ProtobufFiles.MessagesOf(ProtobufFiles.Parse(latest)).TryGetValue(ProtobufFiles.NameOf(message), out int[]? path))
            {
                throw new InvalidSchemaException($"It has no message {ProtobufFiles.NameOf(message)}.");
            }

            ParsedSchema own = SchemaLanguages.Parse(
                SchemaType.Protobuf,
                message.File.SerializedData.ToBase64(),
                [.. AllImportsOf(message.File, ImportsOf).Select(static file => new ResolvedReference(file.Name, file.SerializedData.ToBase64()))]);
            return latest.Parsed.CheckReading(own) is [var reason, ..]
                ? throw new InvalidSchemaException($"It cannot read the application's {message.File.Name}: {reason.Description}")
                : (Indexes.Encode(path), null);
        }

        /// <summary>Each file once, after those that it imports.</summary>
        private static List<FileDescriptor> AllImportsOf(FileDescriptor root, Func<FileDescriptor, IEnumerable<FileDescriptor>> importsOf)
        {
            List<FileDescriptor> files = [];
            Add(root);
            return files[..^1];

            void Add(FileDescriptor file)
            {
                foreach (FileDescriptor import in importsOf(file).Where(import => !files.Contains(import)))
                {
                    Add(import);
                }

                files.Add(file);
            }
        }

        /// <summary>Leaves out the files that every registry has built in.</summary>
        private static IEnumerable<FileDescriptor> ImportsOf(FileDescriptor file) => file.Dependencies.Where(static import =>
            !import.Name.StartsWith("google/protobuf/", StringComparison.Ordinal) && !import.Name.StartsWith("google/type/", StringComparison.Ordinal)
            && !import.Name.StartsWith("confluent/", StringComparison.Ordinal));
    }
}
