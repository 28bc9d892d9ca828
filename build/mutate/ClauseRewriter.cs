using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

/// <summary>
/// Gives each clause a switch that takes it out: an operand of <c>&amp;&amp;</c> or <c>||</c>, a condition, a predicate, or a
/// member of a property pattern. The switch is only read when it would change the value.
/// </summary>
/// <param name="clauses">Gets a row for each: number, place, the value that it is forced to, and text.</param>
internal sealed class ClauseRewriter(string path, List<string> clauses) : CSharpSyntaxRewriter
{
    private static readonly string[] Filters =
    [
        "Where",
        "Any",
        "All",
        "Count",
        "Exists",
        "TrueForAll",
        "FindAll",
        "FirstOrDefault",
        "LastOrDefault",
    ];

    public override SyntaxNode? Visit(SyntaxNode? node)
    {
        var rewritten = base.Visit(node);
        if (node is not ExpressionSyntax clause || IsCompound(clause) || FindNeutralValue(clause) is not { } value)
            return rewritten;

        // The variables of a pattern must stay assigned where they are used.
        if (Declares(clause) && value != IsNegated(clause))
            return rewritten;

        // The members of the pattern have switches of their own.
        if (clause is IsPatternExpressionSyntax test && FindMembers(test) is not null && value != IsNegated(clause))
            return rewritten;
        return Parse(Force($"{rewritten}", clause, value), node);
    }

    public override SyntaxNode? VisitIsPatternExpression(IsPatternExpressionSyntax node)
    {
        if (FindMembers(node) is not { } pattern)
            return base.VisitIsPatternExpression(node);

        var subject = $"{Visit(node.Expression)} is {pattern.Type}";
        var members = pattern.PropertyPatternClause!.Subpatterns;
        List<string> parts = [$"{subject} {{ {string.Join(", ", members.Where(Declares))} }} {pattern.Designation}"];
        foreach (var member in members.Where(member => !Declares(member)))
            parts.Add(Force($"{subject} {{ {member} }}", member, value: true));
        return Parse($"{(IsNegated(node) ? "!" : "")}({string.Join(" && ", parts)})", node);
    }

    /// <returns>The value with which the expression has no effect; null if it is no clause.</returns>
    private static bool? FindNeutralValue(ExpressionSyntax clause) =>
        clause.Parent switch
        {
            BinaryExpressionSyntax parent when parent.IsKind(SyntaxKind.LogicalAndExpression) => true,
            BinaryExpressionSyntax parent when parent.IsKind(SyntaxKind.LogicalOrExpression) => false,
            IfStatementSyntax => false,
            ConditionalExpressionSyntax parent when parent.Condition == clause => false,
            WhereClauseSyntax or WhenClauseSyntax => true,
            LambdaExpressionSyntax { Parent.Parent.Parent: InvocationExpressionSyntax call }
                when call.Expression.GetLastToken().Text is var name && Filters.Contains(name) => true,
            _ => null,
        };

    private static bool IsCompound(ExpressionSyntax expression) =>
        expression is ParenthesizedExpressionSyntax inner
            ? IsCompound(inner.Expression)
            : expression.Kind() is SyntaxKind.LogicalAndExpression or SyntaxKind.LogicalOrExpression;

    private static bool IsNegated(ExpressionSyntax expression) =>
        expression is IsPatternExpressionSyntax { Pattern: UnaryPatternSyntax }
        || expression.IsKind(SyntaxKind.LogicalNotExpression);

    private static bool Declares(SyntaxNode node) =>
        node.DescendantNodes(child => child is not (LambdaExpressionSyntax or QueryExpressionSyntax))
            .Any(child => child is SingleVariableDesignationSyntax);

    /// <returns>The property pattern, if it tests several things, and its subject can be evaluated again.</returns>
    private static RecursivePatternSyntax? FindMembers(IsPatternExpressionSyntax test)
    {
        var pattern = (test.Pattern is UnaryPatternSyntax not ? not.Pattern : test.Pattern) as RecursivePatternSyntax;
        if (pattern is not { PositionalPatternClause: null, PropertyPatternClause.Subpatterns: var members })
            return null;
        var hasSeveral = members.Count > 1 || pattern.Designation is not null;
        var isRepeatable = !Declares(test.Expression) && !$"{test.Expression}".Contains("await ");
        return hasSeveral && isRepeatable && members.Any(member => !Declares(member)) ? pattern : null;
    }

    private static ExpressionSyntax Parse(string text, SyntaxNode original) =>
        SyntaxFactory.ParseExpression(text).WithTriviaFrom(original);

    private string Force(string code, SyntaxNode clause, bool value)
    {
        var number = clauses.Count + 1;
        var line = clause.GetLocation().GetLineSpan().StartLinePosition.Line + 1;
        clauses.Add($"{number}\t{path}:{line}\t{value}\t{Regex.Replace($"{clause}", @"\s+", " ")}");
        return $"(({code}) {(value ? "|| " : "&& !")}global::Mutant.IsActive({number}))";
    }
}
