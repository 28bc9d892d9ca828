using System.Text.Json.Serialization.Metadata;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Access.Masking;
using Gantry.Model.Api;
using Gantry.Model.Json;
using Gantry.UnitTests.Architecture;
using Gantry.UnitTests.Manager.Transport;

namespace Gantry.UnitTests.Manager.Features.Access.Masking;

public sealed class MaskedMemberTests
{
    /// <summary>A line has a record and its members. <c>UPDATE=1</c> does not write it, because each entry is a decision.</summary>
    private const string VisibleMembers = "tests/Gantry.UnitTests/Manager/Features/Access/Masking/VisibleMembers.txt";

    [Fact]
    public async Task Each_text_that_a_viewer_can_get_is_marked_as_masked_or_listed_as_visible()
    {
        await using var rig = await ApiRig.StartAsync();
        var responses = ApiRoute
            .ListAll(rig)
            .Where(route => route.Rule is { Access: AccessLevel.Read, Response: not null })
            .Select(route => ApiJsonContext.Default.GetTypeInfo(route.Rule.Response!)!)
            .Append(ApiJsonContext.Default.ApiProblem);
        HashSet<JsonTypeInfo> seen = [];
        var unmarked = responses
            .SelectMany(response => MaskRules.ListMembers(response, seen))
            .Where(member => !member.Mask.IsDeclared && HasText(member.Mask.Type!))
            .Select(member => $"{member.Owner.Type.Name}.{member.Name}")
            .ToHashSet();
        var lines = await File.ReadAllLinesAsync(
            Path.Combine(SourceTreeTests.Root(), VisibleMembers),
            TestContext.Current.CancellationToken
        );
        var listed = lines
            .Select(line => line.Split(' '))
            .SelectMany(words => words.Skip(1).Select(member => $"{words[0]}.{member}"))
            .ToList();

        Assert.True(
            unmarked.IsSubsetOf(listed),
            $"Give these [Masked] if they can have a value of a compose file, or else add them to {VisibleMembers}: {string.Join(' ', unmarked.Except(listed))}"
        );
        Assert.Empty(listed.Except(unmarked));
    }

    [Fact]
    public void A_member_that_its_record_does_not_declare_is_hidden()
    {
        Assert.Equal(MaskRule.Always, MaskRules.Select(ApiJsonContext.Default.ServiceItem, "password").Rule);
        Assert.Equal(MaskRule.Always, MaskRules.Select(owner: null, "name").Rule);
    }

    private static bool HasText(JsonTypeInfo type) =>
        type.ElementType is null
            ? type.Type == typeof(string) || type.Type == typeof(byte[])
            : HasText(MaskRules.GetElement(type)!);
}
