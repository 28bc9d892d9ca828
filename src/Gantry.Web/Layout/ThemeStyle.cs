using Microsoft.AspNetCore.Components.Rendering;
using MudBlazor;

namespace Gantry.Web.Layout;

/// <summary>
/// Writes a theme's rules into a style element: MudBlazor's own provider writes markup, which the content security
/// policy refuses.
/// </summary>
public sealed class ThemeStyle : MudThemeProvider
{
    protected override void BuildRenderTree(RenderTreeBuilder __builder)
    {
        __builder.OpenElement(0, "style");
        __builder.AddContent(1, string.Concat(ExtractRules(BuildMudBlazorScrollbar()), ExtractRules(BuildTheme())));
        __builder.CloseElement();
    }

    private static ReadOnlySpan<char> ExtractRules(string markup) =>
        markup.AsSpan()[(markup.IndexOf('>', StringComparison.Ordinal) + 1)..markup.LastIndexOf('<')];
}
