using System.Collections.Concurrent;
using System.Text.Json.Serialization.Metadata;
using System.Text.RegularExpressions;
using Gantry.Model.Api;
using Gantry.Model.Json;
using Gantry.Model.Services;

namespace Gantry.Manager.Features.Access.Masking;

/// <summary>Reads from the API's records how each member is masked: see <see cref="MaskedAttribute"/>. Pure.</summary>
internal static partial class MaskRules
{
    /// <summary>Members that name an object. Clients send them back, so they stay even if a variable has the same value.</summary>
    private static readonly HashSet<string> Identifiers =
    [
        "__metrics_path__",
        "displayState",
        "fullName",
        "hostname",
        "hosts",
        "id",
        "image",
        "name",
        "node",
        "page",
        "ports",
        "service",
        "stack",
        "state",
        "subject",
        "targets",
        "task",
    ];

    private static readonly ConcurrentDictionary<JsonTypeInfo, Dictionary<string, MemberMask>> MembersByType = [];

    private static readonly MemberMask Unknown = new(MaskRule.Always, Type: null);

    private static readonly HashSet<string> HiddenSpecMembers =
    [
        .. ListMembers(ApiJsonContext.Get<ServiceSpec>(), [])
            .Where(member => member.Mask.Rule is MaskRule.Always or MaskRule.UnlessLiteral)
            .Select(member => member.Name),
    ];

    /// <param name="owner">Null if the type is not known. Nothing is shown then.</param>
    public static MemberMask Select(JsonTypeInfo? owner, string member)
    {
        if (owner is null)
            return Unknown;
        return owner.Kind == JsonTypeInfoKind.Object
            ? GetMembers(owner).GetValueOrDefault(member, Unknown)
            : new(SelectByName(member), GetElement(owner));
    }

    /// <summary>Returns the type of the entries of a list or a map, and any other type itself.</summary>
    public static JsonTypeInfo? GetElement(JsonTypeInfo? type) =>
        type?.ElementType is { } element ? type.Options.GetTypeInfo(element) : type;

    /// <summary>Lists the members of a type, and of all types inside it that are not in the set yet.</summary>
    public static IEnumerable<(JsonTypeInfo Owner, string Name, MemberMask Mask)> ListMembers(
        JsonTypeInfo type,
        HashSet<JsonTypeInfo> seen
    )
    {
        if (type.ElementType is not null)
            return ListMembers(GetElement(type)!, seen);
        if (!seen.Add(type))
            return [];

        return GetMembers(type)
            .SelectMany(member => ListMembers(member.Value.Type!, seen).Prepend((type, member.Key, member.Value)));
    }

    /// <summary>Whether clients may parse the text: as a state, a number, an address, a duration or a time.</summary>
    public static bool IsToken(string text) => TokenRegex().IsMatch(text);

    /// <summary>
    /// Removes the old and the new value from a line of a comparison, if it has commands or has been shortened. A part of a
    /// value would not be recognized.
    /// </summary>
    public static string RemoveDetails(string change)
    {
        if (change.Split(": ", 3) is not [var subject, var path, var details])
            return change;
        var hasCommand = HiddenSpecMembers.Contains(path.Split('.')[^1]);
        var hasOnlyNames = path is "environment" or "labels";
        return (hasCommand && !hasOnlyNames) || details.AsSpan().ContainsAny('…', '{')
            ? $"{subject}: {path}: {MaskedValue.Text}"
            : change;
    }

    private static Dictionary<string, MemberMask> GetMembers(JsonTypeInfo type) =>
        MembersByType.GetOrAdd(type, owner =>
            owner.Properties.Where(member => member.Get is not null).ToDictionary(member => member.Name, Read)
        );

    private static MemberMask Read(JsonPropertyInfo member)
    {
        var type = member.Options.GetTypeInfo(member.PropertyType);
        var attributes = member.AttributeProvider
            ?? throw new InvalidOperationException($"The attributes of '{member.Name}' were trimmed.");
        return attributes.GetCustomAttributes(typeof(MaskedAttribute), inherit: false) is [MaskedAttribute masked]
            ? new(masked.Rule, type) { IsDeclared = true, QuotesContainer = masked.QuotesContainer }
            : new(SelectByName(member.Name), type);
    }

    private static MaskRule SelectByName(string member) =>
        Identifiers.Contains(member) || member.EndsWith("Id", StringComparison.Ordinal)
            ? MaskRule.Never
            : MaskRule.KnownValues;

    [GeneratedRegex(@"^([A-Za-z_.-]*|[0-9TZ:.+/-]*)\z")]
    private static partial Regex TokenRegex();
}

/// <param name="Type">That of its value; null if it is not known.</param>
internal sealed record MemberMask(MaskRule Rule, JsonTypeInfo? Type)
{
    /// <summary>Whether the member has a <see cref="MaskedAttribute"/>.</summary>
    public bool IsDeclared { get; init; }

    /// <inheritdoc cref="MaskedAttribute.QuotesContainer"/>
    public bool QuotesContainer { get; init; }
}
