using System.Text;
using Gantry.Model.Networks;

namespace Gantry.UnitTests.Domain;

/// <summary>The one function that builds the target of a forwarded request.</summary>
public sealed class VerbatimUriTests
{
    private const string Origin = "http://192.0.2.1:80";

    public static TheoryData<string> Templates =>
        ["{0}", "/{0}", "/a{0}b", "/a{0}?b", "/a?{0}", "/a?b={0}&c", "/a%{0}"];

    [Theory]
    [MemberData(nameof(Templates))]
    public void Every_character_in_every_part_gives_a_target_of_visible_ASCII_on_the_same_origin(string template)
    {
        for (var code = 0; code <= char.MaxValue; code++)
        {
            var url = VerbatimUri.Create(Origin, template.Replace("{0}", $"{(char)code}", StringComparison.Ordinal));

            Assert.Equal("192.0.2.1", url.Authority);
            Assert.Matches(@"\A/[!""$-~]*\z", url.PathAndQuery);
        }
    }

    [Theory]
    [InlineData("/a{0}b")]
    [InlineData("/a?b={0}&c")]
    public void Every_byte_is_kept_or_encoded_once(string template)
    {
        for (var value = 0; value <= byte.MaxValue; value++)
        {
            var sent = template.Replace("{0}", $"{(char)value}", StringComparison.Ordinal);
            var encoded = template.Replace("{0}", $"%{value:X2}", StringComparison.Ordinal);

            var url = VerbatimUri.Create(Origin, VerbatimUri.EscapeTarget(sent, Encoding.Latin1));

            Assert.Contains(url.PathAndQuery, (string[])[sent, encoded]);
        }
    }

    [Theory]
    [InlineData("/bucket/a%2Fb%20c+d//./e?X-Amz-Credential=k%2F2027&X-Amz-Signature=0f&empty=&flag")]
    [InlineData("/%41%7e;v=1/[1]?q={a|b}\\^`?")]
    public void A_signed_target_is_not_changed(string target) =>
        Assert.Equal(target, VerbatimUri.Create(Origin, target).PathAndQuery);
}
