using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Gantry.Wire;

namespace Gantry.UnitTests.WorkerLink;

/// <summary>
/// Tests that this version reads the messages of released versions, including unknown future members and enum values,
/// because managers and workers are upgraded separately. Never regenerate a fixture; add a new folder when the format
/// changes.
/// </summary>
public sealed class WireFixtureTests
{
    private const string Newest = "v3";
    private const string Expected = "expected.txt";

    private static readonly JsonSerializerOptions Readable = new()
    {
        WriteIndented = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("v3")]
    public async Task A_message_from_another_release_keeps_its_meaning(string version)
    {
        // A new version's fixture is written once, by UPDATE=1, and never again.
        if (Environment.GetEnvironmentVariable("UPDATE") == "1" && !Directory.Exists(Fixture(version)))
            await WriteAsync();

        Assert.Equal(
            await File.ReadAllTextAsync(Path.Combine(Fixture(version), Expected), Ct),
            await DescribeAsync(version)
        );
    }

    [Fact]
    public void Every_wire_message_has_a_fixture()
    {
        var sent = typeof(ModelJsonContext)
            .CustomAttributes.Where(a => a.AttributeType == typeof(JsonSerializableAttribute))
            .Select(a => a.ConstructorArguments[0].Value)
            .OfType<Type>()
            .Where(t => t.Namespace == typeof(ManagerToWorkerMessage).Namespace)
            .Select(t => t.Name);

        Assert.Equal(
            sent.Order(StringComparer.Ordinal),
            Messages(Newest).Select(m => GetMessageType(m).Name).Distinct().Order(StringComparer.Ordinal)
        );
    }

    [Theory]
    [InlineData("v3")]
    public async Task A_terminal_frame_survives_a_round_trip(string version)
    {
        await using var sent = File.OpenRead(Path.Combine(Fixture(version), "ExecFrame.bin"));

        var frame = await ExecFrame.ReadFromAsync(sent, Ct);

        Assert.Equal(
            (ExecChannel.Stdout, "hello\n"),
            (frame?.Channel, Encoding.UTF8.GetString(frame.GetValueOrDefault().Payload.Span))
        );
        Assert.Null(await ExecFrame.ReadFromAsync(sent, Ct));
    }

    private static async Task<string> DescribeAsync(string version)
    {
        var text = new StringBuilder();
        foreach (var file in Messages(version))
        {
            var type = JsonWithoutDefaults.Options.GetTypeInfo(GetMessageType(file));
            var message = JsonSerializer.Deserialize(await File.ReadAllBytesAsync(file, Ct), type);
            text.Append(Path.GetFileNameWithoutExtension(file))
                .Append(' ')
                .Append(JsonSerializer.Serialize(message, type))
                .Append('\n');
        }

        return text.ToString();
    }

    private static async Task WriteAsync()
    {
        Directory.CreateDirectory(Fixture(Newest));
        foreach (var (name, message, future) in WireSamples.All())
        {
            var tree = JsonSerializer
                .SerializeToNode(message, JsonWithoutDefaults.Options.GetTypeInfo(GetMessageType(name)))!
                .AsObject();
            tree["mood"] = new JsonObject { ["good"] = true };
            future(tree);
            await File.WriteAllTextAsync(
                Path.Combine(Fixture(Newest), $"{name}.json"),
                tree.ToJsonString(Readable) + "\n",
                Ct
            );
        }

        await using (var frame = File.Create(Path.Combine(Fixture(Newest), "ExecFrame.bin")))
            await new ExecFrame(ExecChannel.Stdout, "hello\n"u8.ToArray()).WriteToAsync(frame, Ct);
        await File.WriteAllTextAsync(Path.Combine(Fixture(Newest), Expected), await DescribeAsync(Newest), Ct);
    }

    private static IEnumerable<string> Messages(string version) =>
        Directory.EnumerateFiles(Fixture(version), "*.json").Order(StringComparer.Ordinal);

    /// <summary>Each file is named after its message type, with a suffix if the type has several files.</summary>
    private static Type GetMessageType(string file) =>
        typeof(ManagerToWorkerMessage).Assembly.GetType(
            $"{typeof(ManagerToWorkerMessage).Namespace}.{Path.GetFileName(file).Split('.')[0]}",
            throwOnError: true
        )!;

    private static string Fixture(string version, [CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(here) ?? "", "..", "..", "Fixtures", "wire", version));
}
