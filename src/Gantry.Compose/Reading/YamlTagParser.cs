using System.Text;
using System.Text.RegularExpressions;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Gantry.Compose.Reading;

/// <summary>
/// The YAML tags that a compose file may use. All others are rejected by name; tags never instantiate types.
/// </summary>
internal static partial class YamlTagParser
{
    private const string CoreTagPrefix = "tag:yaml.org,2002:";

    public static MergeTag ParseMergeTag(NodeEvent node, SourcePosition position) =>
        GetTagName(node) switch
        {
            null => MergeTag.None,
            "!reset" => MergeTag.Reset,
            "!override" => MergeTag.Override,
            CoreTagPrefix + "str"
            or CoreTagPrefix + "int"
            or CoreTagPrefix + "float"
            or CoreTagPrefix + "bool"
            or CoreTagPrefix + "null"
            or CoreTagPrefix + "binary"
            or CoreTagPrefix + "timestamp" when node is Scalar => MergeTag.None,
            CoreTagPrefix + "map" when node is MappingStart => MergeTag.None,
            CoreTagPrefix + "seq" when node is SequenceStart => MergeTag.None,
            "!" => MergeTag.None,
            var name => throw new InvalidYamlException(
                position,
                "yaml_tag",
                $"The tag {ComposeProblemCollector.Quote(FormatTag(name))} is not allowed here.",
                "Compose files support !reset and !override; remove any other tag."
            ),
        };

    /// <summary>Says whether a key merges mappings. Go's YAML writer tags it: <c>!!merge &lt;&lt;</c>.</summary>
    public static bool IsMergeKey(ParsingEvent key) =>
        key is Scalar { Value: "<<" } scalar
        && GetTagName(scalar) switch
        {
            null or "!" => scalar.Style is ScalarStyle.Plain,
            CoreTagPrefix + "merge" => true,
            _ => false,
        };

    /// <summary>
    /// Returns the text of a scalar; that of <c>!!binary</c>, which Python writes for bytes, is decoded.
    /// </summary>
    public static string GetText(Scalar scalar, SourcePosition position)
    {
        if (GetTagName(scalar) is not CoreTagPrefix + "binary")
            return scalar.Value;
        try
        {
            return YamlParser.Utf8.GetString(Convert.FromBase64String(scalar.Value));
        }
        catch (FormatException)
        {
            throw CreateMismatchError(scalar, position, "The value of a !!binary tag must be Base64.");
        }
        catch (DecoderFallbackException)
        {
            throw CreateMismatchError(
                scalar,
                position,
                "The decoded bytes are not valid UTF-8 text. Put them in a file and mount the file."
            );
        }
    }

    public static ScalarKind ResolveKind(Scalar scalar, SourcePosition position)
    {
        var plain = YamlScalarKindResolver.Resolve(scalar.Value);
        var kind = GetTagName(scalar) switch
        {
            "!" or CoreTagPrefix + "str" or CoreTagPrefix + "binary" => ScalarKind.Text,
            CoreTagPrefix + "timestamp" => TimestampRegex().IsMatch(scalar.Value)
                ? ScalarKind.Text
                : throw CreateMismatchError(scalar, position),
            CoreTagPrefix + "int" => ScalarKind.Integer,
            CoreTagPrefix + "float" => ScalarKind.Float,
            CoreTagPrefix + "bool" => ScalarKind.Bool,
            CoreTagPrefix + "null" => ScalarKind.Null,
            _ => scalar.Style is ScalarStyle.Plain ? plain : ScalarKind.Text,
        };

        var fits = kind is ScalarKind.Text || kind == plain || (kind, plain) is (ScalarKind.Float, ScalarKind.Integer);
        return fits ? kind : throw CreateMismatchError(scalar, position);
    }

    private static InvalidYamlException CreateMismatchError(
        Scalar scalar,
        SourcePosition position,
        string? hint = null
    ) =>
        new(
            position,
            "yaml_tag",
            $"{ComposeProblemCollector.Quote(scalar.Value)} does not match its tag {ComposeProblemCollector.Quote(FormatTag(GetTagName(scalar) ?? ""))}.",
            hint
        );

    private static string? GetTagName(NodeEvent node) =>
        node.Tag.IsEmpty ? null
        : node.Tag.IsNonSpecific ? "!"
        : node.Tag.Value;

    private static string FormatTag(string tag) =>
        tag.StartsWith(CoreTagPrefix, StringComparison.Ordinal) ? "!!" + tag[CoreTagPrefix.Length..] : tag;

    // source: yaml.org/type/timestamp.html
    [GeneratedRegex(
        @"\A[0-9]{4}-[0-9]{1,2}-[0-9]{1,2}(?:(?:[Tt]|[ \t]+)[0-9]{1,2}:[0-9]{2}:[0-9]{2}(?:\.[0-9]*)?(?:[ \t]*(?:Z|[-+][0-9]{1,2}(?::[0-9]{2})?))?)?\z"
    )]
    private static partial Regex TimestampRegex();
}
